namespace K8sConsul.Proxy.Http;

/// <summary>How far the client of a connection is trusted. The default is a caller in the mesh that is not one of our proxies.</summary>
internal readonly record struct ClientPolicy
{
    /// <summary>It is outside the mesh. It gets little time for its first request, and is not told why a request failed.</summary>
    public bool IsOutsider { get; init; }

    /// <summary>It is the proxy's own application, which is not suspected of flooding.</summary>
    public bool IsLocalApplication { get; init; }

    /// <summary>It is a proxy of ours, of any release, which has applied the limits for a head and may then have added fields.</summary>
    public bool IsOwnProxy { get; init; }

    /// <inheritdoc cref="PeerLink.TakesExtensions"/>
    public bool TakesExtensions { get; init; }

    /// <summary>How long its idle HTTP/1 connection stays open in a drain.</summary>
    public TimeSpan IdleDrainNotice { get; init; }

    /// <summary>How long its connection may stay without a request.</summary>
    public TimeSpan IdleTimeout(bool isUnused) => isUnused && IsOutsider ? ServerTimeouts.FirstRequest : ServerTimeouts.Idle;
}
