using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Finds the <see cref="IdentityHeaders"/> of a rule. Backends whose discovery chains lead to one service share them.</summary>
internal sealed class IdentityHeaderIndex
{
    private readonly BackendCompiler _backends;
    private readonly ILookup<string, string> _byService;
    private readonly Dictionary<string, string[]> _byBackend = new(StringComparer.Ordinal);

    public IdentityHeaderIndex(GatewayModel model, BackendCompiler backends)
    {
        _backends = backends;
        IEnumerable<(string Service, string Name)> all =
            from ofBackend in IdentityHeaders.ByBackend(model)
            from service in ServicesOf(ofBackend.Key)
            from name in ofBackend.Distinct(StringComparer.OrdinalIgnoreCase)
            select (service, name);
        _byService = all.ToLookup(static it => it.Service, static it => it.Name, StringComparer.Ordinal);
    }

    public string[] Of(GatewayRule rule) =>
        _byService.Count == 0 ? [] : [.. rule.Backends().SelectMany(OfBackend).Distinct(StringComparer.OrdinalIgnoreCase)];

    private string[] OfBackend(string backend)
    {
        if (!_byBackend.TryGetValue(backend, out string[]? names))
        {
            IEnumerable<string> all = ServicesOf(backend).SelectMany(service => _byService[service]);
            names = _byBackend[backend] = [.. all.Distinct(StringComparer.OrdinalIgnoreCase)];
        }

        return names;
    }

    /// <summary>The model may lack the backend of a rule that responds with an error, so its own name always counts.</summary>
    private IEnumerable<string> ServicesOf(string backend) =>
        _backends.ChainsOf(backend).Services.Append(backend).Select(IdentityHeaders.ServiceOf).Distinct(StringComparer.Ordinal);
}
