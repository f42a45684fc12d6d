using System.Collections.Immutable;

namespace K8sConsul.Proxy.Gateways.Mesh;

/// <summary>The server names that a mesh gateway routes. Immutable.</summary>
/// <remarks>A name is never taken apart, because the name of a service may contain dots.</remarks>
/// <param name="names">Without regard to case.</param>
/// <param name="domains">Each routes every name with its suffix, which begins with a dot.</param>
internal sealed class SniTable(ImmutableDictionary<string, SniTarget> names, (string Suffix, SniTarget Target)[] domains)
{
    public SniTarget? Find(string name) => names.GetValueOrDefault(name)
        ?? Array.Find(domains, entry => name.EndsWith(entry.Suffix, StringComparison.OrdinalIgnoreCase)).Target;

    public override string ToString() => $"{names.Count} local names, {domains.Length} remote places";
}
