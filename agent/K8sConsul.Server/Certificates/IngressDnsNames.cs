using K8sConsul.Mesh;

namespace K8sConsul.Server.Certificates;

/// <summary>
/// The DNS names in the leaf of an ingress gateway that serves TLS. They come from its config entry, which needs <c>mesh:write</c>,
/// and never from the signing request.
/// </summary>
/// <param name="domains">Consul's DNS domains.</param>
internal sealed class IngressDnsNames(IEnumerable<string> domains, string datacenter)
{
    private readonly string[] _domains = [.. domains.Select(Normalize).Where(static domain => domain.Length > 0)];

    /// <returns>The sorted names; empty if the gateway does not use TLS.</returns>
    public IReadOnlyList<string> Of(IngressGatewayEntry? gateway)
    {
        List<IngressListener> listeners = [.. gateway?.Listeners.Where(one => gateway.Tls.Enabled || one.Tls is { Enabled: true }) ?? []];
        if (listeners.Count == 0)
        {
            return [];
        }

        IEnumerable<string> hosts = listeners
            .SelectMany(static listener => listener.Services)
            .SelectMany(static service => service.Hosts)
            .Select(static host => Normalize(host.Split(':')[0]))
            .Where(IsAllowed);
        IEnumerable<string> defaults = _domains.SelectMany(domain => new[] { $"*.ingress.{domain}", $"*.ingress.{datacenter}.{domain}" });
        return [.. hosts.Union(defaults, StringComparer.Ordinal).Where(IsDnsName).Order(StringComparer.Ordinal)];
    }

    private static string Normalize(string name) => name.Trim('.').ToLowerInvariant();

    private static bool IsDnsName(string name) => (name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name)
        .Split('.')
        .All(static label => label.Length > 0 && label.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'));

    /// <summary>
    /// Excludes the names by which HTTPS clients verify agents (<c>localhost</c>) and servers (<c>server.DATACENTER.DOMAIN</c>).
    /// </summary>
    private bool IsAllowed(string host) => host != "localhost"
        && !(host.Split('.', 3) is ["server" or "client" or "*", _, var domain] && _domains.Contains(domain, StringComparer.Ordinal));
}
