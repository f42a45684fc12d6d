namespace K8sConsul.Server.MeshCatalog;

/// <summary>The upstreams that a proxy has without declaring them.</summary>
/// <param name="Listed">Those among its own inputs, in the order of <see cref="ProxyInput.Key"/>.</param>
/// <param name="Excluded">Unless this is null, the proxy also has all destinations of the <see cref="DirectoryTopic"/> but these.</param>
internal sealed record ImplicitUpstreams(IEnumerable<ProxyInput> Listed, IReadOnlySet<string>? Excluded = null);
