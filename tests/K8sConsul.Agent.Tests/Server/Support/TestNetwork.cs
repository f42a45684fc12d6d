using System.Collections.Concurrent;
using System.Diagnostics;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Server.Tests.Support;

/// <summary>Connects the Raft hosts of a test within the process; servers can be cut off, and what is said can be heard.</summary>
/// <remarks>Their clock moves only when a test moves it, so a busy machine ends no lease and starts no election.</remarks>
internal sealed class TestNetwork
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<ServerId, RaftHost> _hosts = new();
    private readonly ConcurrentDictionary<ServerId, bool> _cut = new();
    private int _delivered;

    public FakeTimeProvider Time { get; } = new();

    /// <summary>Sees every message that is sent, also those that are lost.</summary>
    public Action<RaftMessage> Tap { get; set; } = static _ => { };

    /// <summary>Changes a message on its way, or loses it by returning null.</summary>
    public Func<RaftMessage, RaftMessage?> Rewrite { get; set; } = static message => message;

    /// <summary>The clock waits for the saves of these servers, so that a slow disk of the machine does not look stalled.</summary>
    public Func<ServerId, bool> HasWorkingDisk { get; set; } = static _ => false;

    public IRaftTransport Transport => new Port(this);

    public void Attach(ServerId id, RaftHost host) => _hosts[id] = host;

    public void Cut(ServerId id) => _cut[id] = true;

    public void Heal() => _cut.Clear();

    /// <summary>Advances the clock by one tick, and waits until the hosts have handled it, with all messages and saves that it caused.</summary>
    public async Task TickAsync()
    {
        Time.Advance(Tick);
        var watch = Stopwatch.StartNew();
        while (!await FinishRoundsAsync())
        {
            Assert.True(watch.Elapsed < Eventually.Timeout, "the servers do not come to rest");
        }
    }

    public async Task RunUntilAsync(Func<bool> condition, string what)
    {
        var watch = Stopwatch.StartNew();
        while (!condition())
        {
            Assert.True(watch.Elapsed < Eventually.Timeout, $"has not happened: {what}");
            await TickAsync();
        }
    }

    /// <summary>Awaits an operation that ends only if time passes.</summary>
    public async Task RunAsync(Task operation)
    {
        await RunUntilAsync(() => operation.IsCompleted, "the operation ends");
        await operation;
    }

    /// <returns>False if there is more to do at the present time.</returns>
    private async Task<bool> FinishRoundsAsync()
    {
        int before = Volatile.Read(ref _delivered);
        bool isAtRest = true;
        foreach ((ServerId id, RaftHost host) in _hosts.Where(pair => !pair.Value.Completed.IsCompleted))
        {
            bool isSaved = await host.FinishRoundAsync().InTimeAsync();
            isAtRest &= isSaved || !HasWorkingDisk(id);
        }

        return isAtRest && before == Volatile.Read(ref _delivered);
    }

    private sealed class Port(TestNetwork network) : IRaftTransport
    {
        public void Configure(RaftConfiguration configuration)
        {
            // Everybody is connected.
        }

        public void Send(IReadOnlyList<RaftMessage> messages)
        {
            foreach (RaftMessage message in messages)
            {
                network.Tap(message);
                if (!network._cut.ContainsKey(message.From) && !network._cut.ContainsKey(message.To) && network._hosts.TryGetValue(message.To, out RaftHost? host))
                {
                    Deliver(host, network.Rewrite(message));
                }
            }
        }

        private void Deliver(RaftHost host, RaftMessage? message)
        {
            if (message is not null)
            {
                host.Deliver(message);
                Interlocked.Increment(ref network._delivered);
            }
        }
    }
}
