namespace K8sConsul.Proxy.Control;

/// <summary>Follows the configuration of one proxy, and publishes it to a <see cref="DataPlane"/>.</summary>
internal interface IProxyWatcher
{
    /// <summary>Why it cannot follow at present; null if it can.</summary>
    string? Error { get; }

    /// <summary>Why the proxy must not be ready although it can serve; null if there is no such reason.</summary>
    string? NotReady { get; }

    Task RunAsync(CancellationToken stop);
}
