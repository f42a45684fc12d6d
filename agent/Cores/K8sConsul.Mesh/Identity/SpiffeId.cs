using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using K8sConsul.Go;

namespace K8sConsul.Mesh;

public enum SpiffeKind
{
    Ca,
    Service,
    Agent,
    Server,
    MeshGateway,
}

/// <summary>The identity in a certificate's URI SAN.</summary>
/// <param name="TrustDomain">In lower case.</param>
/// <param name="Name">The service, or an agent's node; otherwise empty.</param>
public sealed record SpiffeId(SpiffeKind Kind, string TrustDomain, string Datacenter, string Name)
{
    /// <summary>The limit of the SPIFFE standard.</summary>
    public const int LengthMax = 2048;

    private const string Scheme = "spiffe://";

    private static readonly SearchValues<char> DomainCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");

    public static SpiffeId ForCa(string trustDomain) => new(SpiffeKind.Ca, trustDomain, string.Empty, string.Empty);

    public static SpiffeId ForService(string trustDomain, string datacenter, string service) =>
        new(SpiffeKind.Service, trustDomain, datacenter, service);

    public static SpiffeId ForAgent(string trustDomain, string datacenter, string node) =>
        new(SpiffeKind.Agent, trustDomain, datacenter, node);

    public static SpiffeId ForServer(string trustDomain, string datacenter) =>
        new(SpiffeKind.Server, trustDomain, datacenter, string.Empty);

    /// <summary>
    /// Accepts only the spelling that <see cref="ToString"/> gives, apart from the case of the trust domain. So no two parsers can read
    /// different names from one URI. Other namespaces and partitions, and the service <c>*</c>, are refused.
    /// </summary>
    public static bool TryParse(string? uri, [NotNullWhen(true)] out SpiffeId? id)
    {
        id = null;
        if (uri is not { Length: <= LengthMax } || !uri.StartsWith(Scheme, StringComparison.Ordinal))
        {
            return false;
        }

        string[] parts = uri[Scheme.Length..].Split('/');
        if (parts[0].Length == 0 || parts[0].AsSpan().ContainsAnyExcept(DomainCharacters) || !parts.Skip(1).All(IsCanonical))
        {
            return false;
        }

        string domain = parts[0].ToLowerInvariant();
        id = Array.ConvertAll(parts[1..], Uri.UnescapeDataString) switch
        {
            [] => ForCa(domain),
            ["ns", MeshNames.Default, "dc", var dc, "svc", not MeshNames.Wildcard and var service] => ForService(domain, dc, service),
            ["agent", "client", "dc", var dc, "id", var node] => ForAgent(domain, dc, node),
            ["agent", "server", "dc", var dc] => ForServer(domain, dc),
            ["gateway", "mesh", "dc", var dc] => new(SpiffeKind.MeshGateway, domain, dc, string.Empty),
            _ => null,
        };
        return id is not null;
    }

    public override string ToString() => Scheme + TrustDomain + Kind switch
    {
        SpiffeKind.Service => $"/ns/{MeshNames.Default}/dc/{Escape(Datacenter)}/svc/{Escape(Name)}",
        SpiffeKind.Agent => $"/agent/client/dc/{Escape(Datacenter)}/id/{Escape(Name)}",
        SpiffeKind.Server => $"/agent/server/dc/{Escape(Datacenter)}",
        SpiffeKind.MeshGateway => $"/gateway/mesh/dc/{Escape(Datacenter)}",
        _ => string.Empty,
    };

    private static bool IsCanonical(string segment) =>
        Uri.UnescapeDataString(segment) is not ("" or "." or "..") and var text && !text.Any(char.IsControl) && Escape(text) == segment;

    private static string Escape(string segment) => GoUrlEscape.Path(segment).Replace("/", "%2F", StringComparison.Ordinal);
}
