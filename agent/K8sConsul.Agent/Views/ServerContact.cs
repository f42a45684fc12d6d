using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Agent.Views;

/// <summary>What one stream last said about its server. The views that it delivered take their age from it.</summary>
internal sealed class ServerContact(TimeProvider time)
{
    private volatile Report _last = new(time.GetTimestamp(), TimeSpan.Zero, KnownLeader: false, AclsEnabled: true);
    private volatile bool _isLost;

    public bool AclsEnabled => _last.AclsEnabled;

    public void Record(SubscribeResponse response) => _last = new Report(
        time.GetTimestamp(), TimeSpan.FromMilliseconds(response.LastContactMs), response.KnownLeader, response.AclsEnabled);

    public void MarkLost() => _isLost = true;

    /// <summary>For a view that the stream no longer updates.</summary>
    public ServerContact AsLost() => new(time) { _last = _last, _isLost = true };

    public ViewFreshness FreshnessAt(long timestamp)
    {
        Report last = _last;
        TimeSpan silence = time.GetElapsedTime(last.At, Math.Max(timestamp, last.At));
        bool isConnected = !_isLost && silence < 2 * SubscriptionLimits.HeartbeatInterval;
        return new ViewFreshness(isConnected, isConnected && last.KnownLeader, last.Lag, silence);
    }

    private sealed record Report(long At, TimeSpan Lag, bool KnownLeader, bool AclsEnabled);
}

/// <param name="ServerLag">The age of the server's data at its last message.</param>
/// <param name="Silence">Time since that message.</param>
internal readonly record struct ViewFreshness(bool IsConnected, bool KnownLeader, TimeSpan ServerLag, TimeSpan Silence)
{
    /// <summary>How old the content can be. This is compared with <c>max_stale</c>.</summary>
    public TimeSpan Age => ServerLag + Silence;

    /// <summary>Whether changes still arrive: the stream works, and its server follows the leader.</summary>
    public bool IsFollowing => IsConnected && ServerLag < 2 * SubscriptionLimits.HeartbeatInterval;

    /// <summary>For response headers: the time between two heartbeats of a working stream does not count.</summary>
    public TimeSpan LastContact => IsConnected ? ServerLag : Age;
}
