using K8sConsul.Agent.Views;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>One version of <see cref="MeshTopics.Directory"/>, as a token sees it.</summary>
internal readonly record struct MeshDirectory(ViewSnapshot<ProxyInput> Snapshot)
{
    public ProxyInput Defaults => Snapshot.Find(ProxyInput.KeyOf(ProxyInput.Defaults, string.Empty))
        ?? throw new InvalidOperationException("the directory has no defaults");

    /// <summary>In the order of their keys.</summary>
    public IEnumerable<ProxyInput> Destinations => Snapshot.WithPrefix(ProxyInput.KeyOf(ProxyInput.Upstream, string.Empty));

    public ProxyInput? Find(string service) => Snapshot.Find(ProxyInput.KeyOf(ProxyInput.Upstream, service));
}
