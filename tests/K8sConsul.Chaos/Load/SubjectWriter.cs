using System.Text.Json;
using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>Advances a subject by transactions at any agent, in competition with another writer.</summary>
internal sealed class SubjectWriter(Subject subject, int seed, AgentCluster cluster, Recorder recorder)
{
    private const int PauseMaxMs = 500;

    /// <summary>An index that no key reaches.</summary>
    private const ulong WrongIndex = 1UL << 40;

    private readonly Random _random = new(seed);

    // The newest version that this writer knows, and the index that wrote it.
    private int _version;
    private ulong _index;

    public Subject Subject => subject;

    /// <summary>Without those that certainly had no effect.</summary>
    public List<Transaction> Transactions { get; } = [];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ports = new AgentPorts(cluster);
        while (!cancellationToken.IsCancellationRequested)
        {
            if (_random.Next(4) > 0)
            {
                await ReadHeadAsync(ports);
            }

            await WriteAsync(ports, mustFail: _random.Next(8) == 0);
            await Task.Delay(_random.Next(PauseMaxMs), CancellationToken.None);
        }
    }

    /// <summary>
    /// Commits a version of its own, after the other writers have stopped. Any transaction that is still under way then fails its guard,
    /// so this version is final. It is even, so that every source shows it.
    /// </summary>
    public async Task<int> WriteFinalVersionAsync()
    {
        using var ports = new AgentPorts(cluster);
        await cluster.UntilAsync($"a transaction on {subject.Name} commits", async () =>
        {
            await ReadHeadAsync(ports);
            return await WriteAsync(ports, mustFail: false) && _version % 2 == 0;
        });
        return _version;
    }

    private async Task ReadHeadAsync(AgentPorts ports)
    {
        HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "GET", "/v1/kv/" + subject.KeyPrefix + Versions.Head);
        if (answer.IsOk)
        {
            KvEntry head = KvEntry.Parse(answer.Body)[0];
            _version = Versions.Of(head.Value);
            _index = head.ModifyIndex;
        }
    }

    /// <returns>Whether the transaction is known to have committed.</returns>
    private async Task<bool> WriteAsync(AgentPorts ports, bool mustFail)
    {
        // One that must fail skips versions, so that any part of it that takes effect gives an impossible state.
        int version = _version + (mustFail ? 4 : 1);
        string body = subject.TransactionFor(version, mustFail ? WrongIndex : _index);
        TimeSpan invoked = recorder.Now;
        HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "PUT", "/v1/txn", body);
        var transaction = new Transaction(version, invoked, recorder.Now) { MustFail = mustFail };
        if (answer.Status == 409 || !answer.WasSent)
        {
            recorder.Count("transaction, rolled back", answer.WasSent ? Outcome.Ok : Outcome.Failed, isWrite: false);
            return false;
        }

        recorder.Count("transaction", answer.IsOk ? Outcome.Ok : Outcome.Unknown, isWrite: true);
        if (answer.IsOk)
        {
            JsonElement head = answer.Json.GetProperty("Results").EnumerateArray().Last().GetProperty("KV");
            _version = version;
            _index = head.GetProperty("ModifyIndex").GetUInt64();
        }

        Transactions.Add(answer.IsOk ? transaction with { Index = _index } : transaction);
        return answer.IsOk;
    }
}
