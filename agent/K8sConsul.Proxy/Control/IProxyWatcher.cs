using K8sConsul.Outcomes;

namespace K8sConsul.Proxy.Control;

/// <summary>Follows the configuration of one proxy, and publishes it to a <c>DataPlane</c>.</summary>
internal interface IProxyWatcher
{
    /// <summary>Names the proxy in its reports, also while a certificate is missing. Null as long as it must send none.</summary>
    PartReport? Identity { get; }

    /// <summary>Why calls to the agent fail at present; null if they do not.</summary>
    string? Error { get; }

    /// <summary>Why an API gateway cannot read its objects from Kubernetes at present.</summary>
    string? KubernetesError => null;

    /// <summary>Why the proxy must not be ready although it can serve; null if there is no such reason.</summary>
    string? NotReady { get; }

    Task RunAsync(CancellationToken stop);

    /// <summary>Makes it read the files that it polls now.</summary>
    void ReloadFiles();
}
