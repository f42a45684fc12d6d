namespace K8sConsul.Proxy.Gateways.Mesh;

/// <summary>The server names that a mesh gateway routes. It does not change once the configuration is compiled.</summary>
/// <remarks>A name is never taken apart, because the name of a service may contain dots.</remarks>
internal sealed class SniTable
{
    private readonly Dictionary<string, SniTarget> _names = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(string Suffix, SniTarget Target)> _suffixes = [];

    public IEnumerable<SniTarget> Targets => _names.Values.Concat(_suffixes.Select(static entry => entry.Target));

    /// <returns>False if the name has a target already, which it keeps.</returns>
    public bool TryAdd(string name, SniTarget target) => _names.TryAdd(name, target);

    /// <summary>Routes every name below a domain.</summary>
    /// <param name="domain">Without a leading dot.</param>
    public void AddDomain(string domain, SniTarget target) => _suffixes.Add(("." + domain, target));

    public SniTarget? Find(string name) => _names.GetValueOrDefault(name)
        ?? _suffixes.Find(entry => name.EndsWith(entry.Suffix, StringComparison.OrdinalIgnoreCase)).Target;

    public override string ToString() => $"{_names.Count} local names, {_suffixes.Count} remote places";
}
