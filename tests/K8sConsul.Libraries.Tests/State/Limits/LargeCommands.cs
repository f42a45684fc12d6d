using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Limits;

/// <summary>Commands and states near the limits, for a <see cref="TestStore"/>.</summary>
internal static class LargeCommands
{
    public const int Mebibyte = 1024 * 1024;

    public static RehearsalResult Rehearse(this TestStore store, StateCommand command, long bytesMax = long.MaxValue) =>
        Rehearsal.Run(store.Now, command.Encode(), bytesMax);

    public static void PutKeys(this TestStore store, int count, string session = "")
    {
        string verb = session.Length == 0 ? KvVerb.Set : KvVerb.Lock;
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(128))
        {
            IEnumerable<KvRecord> keys = numbers.Select(number => TestStore.Entry($"app/{number:d7}", "x") with { Session = session });
            store.Apply(new TxnCommand([.. keys.Select(key => new TxnKvOperation(verb, key))]));
        }
    }

    public static RegisterCommand Proxy(int levels) => new()
    {
        Node = TestStore.NodeOf("n"),
        Service = new ServiceRecord
        {
            Node = "n",
            Id = "proxy",
            Service = "proxy",
            Kind = "connect-proxy",
            Port = 1,
            Proxy = new ProxyRecord
            {
                DestinationServiceName = "web",
                ConfigJson = string.Concat(Enumerable.Repeat("""{"a":""", levels)) + "\"x\"" + new string('}', levels),
            },
        },
    };

    public static RegisterCommand Checks(int count, string status = CheckStatus.Passing, string service = "") => new()
    {
        Node = TestStore.NodeOf("n"),
        SkipNodeUpdate = true,
        Checks =
        [
            .. Enumerable.Range(0, count)
                .Select(number => new CheckRecord { Node = "n", CheckId = $"c{number}", Name = "c", Status = status, ServiceId = service }),
        ],
    };

    public static string SessionId(int number) => $"{number:d8}-0000-4000-8000-000000000000";
}
