using K8sConsul.Server.Settings;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>The topics of the mesh, as subscribers use them. A server publishes instances that have its own options.</summary>
public static class MeshTopics
{
    private static readonly ProxyInputTopic _proxyInputs = new(new MeshOptions(), StoppedClock.Instance, NullLogger.Instance);

    /// <summary>Intentions and config entries for one proxy.</summary>
    public static Topic<ProxyInput> ProxyInputs => _proxyInputs;

    /// <inheritdoc cref="DirectoryTopic"/>
    public static Topic<ProxyInput> Directory => _proxyInputs.Directory;
}
