using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Threading.RateLimiting;
using K8sConsul.Go;
using K8sConsul.Proxy.Context;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Resolves the host names of instances again and again. A failure leaves the last addresses in use.</summary>
/// <param name="changed">Called after <see cref="Current"/> has changed.</param>
internal sealed class HostResolver(ProxyRuntime runtime, Action changed)
{
    public const int HostsMax = 4096;

    private const int AddressesMax = 256;

    /// <summary>Each lookup blocks a thread.</summary>
    private const int LookupsMax = 16;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly WakeSignal _wake = new();
    private readonly ConcurrencyLimiter _lookups = new(new() { PermitLimit = LookupsMax, QueueLimit = HostsMax });
    private volatile HashSet<string> _wanted = [];
    private ImmutableDictionary<string, Loaded<IPAddress[]>> _current = [];

    /// <summary>Lacks the names whose first lookup has not ended.</summary>
    public ImmutableDictionary<string, Loaded<IPAddress[]>> Current => Volatile.Read(ref _current);

    /// <param name="hosts">At most <see cref="HostsMax"/>.</param>
    public void Follow(HashSet<string> hosts)
    {
        if (!hosts.SetEquals(_wanted))
        {
            _wanted = hosts;
            _wake.Wake();
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        await using var hosts = new KeyedTasks<string>(runtime.Loops, "host name", FollowAsync);
        while (true)
        {
            await hosts.SetAsync(_wanted);
            await _wake.WaitAsync(limit: null, runtime.Time, stop);
        }
    }

    private async Task FollowAsync(string host, CancellationToken stop)
    {
        try
        {
            Loaded<IPAddress[]>? known = null;
            while (true)
            {
                Loaded<IPAddress[]> next = await LookUpAsync(host, known?.Value, stop).WaitAsync(stop);
                if (next != known)
                {
                    known = next;
                    ImmutableInterlocked.Update(ref _current, current => current.SetItem(host, next));
                    changed();
                }

                await Task.Delay(Interval, runtime.Time, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            ImmutableInterlocked.TryRemove(ref _current, host, out _);
        }
    }

    /// <summary>A lookup cannot be cancelled, and counts against the limit until it ends.</summary>
    /// <returns>The same array as before if the addresses are the same, in whatever order.</returns>
    private async Task<Loaded<IPAddress[]>> LookUpAsync(string host, IPAddress[]? previous, CancellationToken stop)
    {
        using RateLimitLease lease = await _lookups.AcquireAsync(1, stop);
        try
        {
            IPAddress[] found = [.. (await runtime.LookUpHost(host)).Distinct().Take(AddressesMax)];
            if (found.Length == 0)
            {
                return new(previous, "it has no address");
            }

            return new(previous is not null && previous.ToHashSet().SetEquals(found) ? previous : found);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            return new(previous, GoNetError.Reason(failure));
        }
    }
}
