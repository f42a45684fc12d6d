using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>Writes a key with a TTL, renews it a few times, waits for it to expire, and starts again. It uses any agent.</summary>
/// <remarks>
/// A wrong clock can move a deadline if few servers respond. So nothing is written while a clock is wrong, and a key is given up
/// if a write may have met such a clock. Keys that were written earlier are followed through the fault.
/// </remarks>
internal sealed class KeyOwner(int seed, AgentCluster cluster, Recorder recorder)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(300);

    private readonly Random _random = new(seed);

    public List<ExpiringKey> Keys { get; } = [];

    /// <summary>A planted bug: a renewal is acknowledged, but does not move the deadline.</summary>
    public bool LosesRenewals { get; init; }

    /// <param name="renewing">Ends the writing.</param>
    /// <param name="cancellationToken">Ends the wait for the last key's expiry.</param>
    public async Task RunAsync(CancellationToken renewing, CancellationToken cancellationToken)
    {
        using var ports = new AgentPorts(cluster);
        for (int number = 0; !renewing.IsCancellationRequested; number++)
        {
            string name = FormattableString.Invariant($"expiring/{seed}/{number}");
            var key = new ExpiringKey(name, TimeSpan.FromSeconds(_random.Next(2, 9)), Written: default, Renewals: 0, FoundGone: null);
            int clocks = cluster.ClockChanges;
            if (AreRight(clocks)
                && await WriteAsync(ports, key) is { } written
                && cluster.ClockChanges == clocks
                && await FollowAsync(ports, written, renewing, cancellationToken) is { } followed)
            {
                Keys.Add(followed);
            }

            await Task.Delay(_pollInterval, CancellationToken.None);
        }
    }

    private static bool AreRight(int clockChanges) => clockChanges % 2 == 0;

    /// <returns>Null if the key was given up.</returns>
    private async Task<ExpiringKey?> FollowAsync(
        AgentPorts ports, ExpiringKey key, CancellationToken renewing, CancellationToken cancellationToken)
    {
        int wanted = _random.Next(8);

        // The count of clock changes at the first write that may still be on its way.
        int? unsettled = null;
        while (key.FoundGone is null && !cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(_pollInterval, CancellationToken.None);
            int clocks = cluster.ClockChanges;
            TimeSpan age = recorder.Now - key.Written;
            bool isDue = age > key.Ttl / 2 && age < key.Ttl && key.Renewals < wanted;
            if (!isDue || !AreRight(clocks) || renewing.IsCancellationRequested)
            {
                key = await ReadAsync(ports, key);
            }
            else if (await RenewAsync(ports, key) is { } renewed && cluster.ClockChanges == clocks)
            {
                key = renewed with { Renewals = key.Renewals + 1 };
            }
            else
            {
                unsettled ??= clocks;
            }

            if (unsettled is not null && unsettled != cluster.ClockChanges)
            {
                return null;
            }
        }

        return key;
    }

    private async Task<ExpiringKey?> RenewAsync(AgentPorts ports, ExpiringKey key) =>
        LosesRenewals ? key with { Written = recorder.Now } : await WriteAsync(ports, key);

    /// <returns>Null unless the write was acknowledged.</returns>
    private async Task<ExpiringKey?> WriteAsync(AgentPorts ports, ExpiringKey key)
    {
        TimeSpan invoked = recorder.Now;
        string path = FormattableString.Invariant($"/v1/kv-ttl/{key.Key}?ttl={key.Ttl.TotalSeconds:0}s");
        HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "PUT", path, "alive");
        recorder.Count("write with a TTL", answer.IsOk ? Outcome.Ok : Outcome.Unknown, isWrite: true);
        return answer.IsOk ? key with { Written = invoked } : null;
    }

    private async Task<ExpiringKey> ReadAsync(AgentPorts ports, ExpiringKey key)
    {
        HttpAnswer answer = await ports.SendAsync(ports.Choose(_random), "GET", $"/v1/kv/{key.Key}?consistent");
        recorder.Count("read of a key with a TTL", answer.IsOkOrEmpty ? Outcome.Ok : Outcome.Failed, isWrite: false);
        return answer is { IsOkOrEmpty: true, IsOk: false } ? key with { FoundGone = recorder.Now } : key;
    }
}
