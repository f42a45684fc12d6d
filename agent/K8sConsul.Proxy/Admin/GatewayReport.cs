using System.Globalization;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways.Api;

namespace K8sConsul.Proxy.Admin;

/// <summary>The parts of the status that only an API gateway has.</summary>
internal static class GatewayReport
{
    public static string Describe(ApiListenerConfig port) => string.Join(
        ", ",
        port.Listeners.Values.Select(static it => $"{it.Name} ({HostOf(it.Hostname)}:{it.Port}{TlsOf(it)})"));

    /// <summary>Of a gateway that was configured before there was a limit, it lists only as many rules as the limit allows.</summary>
    public static IEnumerable<GatewayRuleStatus> Rules(IEnumerable<ApiListenerConfig> ports) =>
        from served in ServedRules(ports).Take((int)GatewaySize.Max.Matches)
        let rule = served.Rule
        from target in rule.Targets
        select new GatewayRuleStatus
        {
            Listener = served.Listener.Name,
            Host = HostOf(served.Host),
            Route = rule.Route,
            Match = rule.Matcher.Conditions,
            Guards = [.. GuardsOf(rule, served.Listener)],
            Weight = 100.0 * target.Weight / rule.TotalWeight,
            Action = ActionOf(target),
        };

    public static IEnumerable<ListenerCertificateStatus> Certificates(IEnumerable<ApiListenerConfig> ports, CertificateStore store) =>
        from name in ListenersOf(ports).SelectMany(static it => it.Certificates, static (_, it) => it.Name).Distinct(StringComparer.Ordinal)
        let certificate = store.Current.GetValueOrDefault(name)
        select new ListenerCertificateStatus
        {
            Name = name,
            Expires = certificate?.Expires ?? default,
            Problem = store.Errors.GetValueOrDefault(name) ?? (certificate is null ? "not loaded" : string.Empty),
        };

    /// <summary>What is wrong with the certificates of the listeners, in one line; null if nothing is.</summary>
    public static string? CertificateProblem(IEnumerable<ApiListenerConfig> ports, CertificateStore store)
    {
        string[] problems =
        [
            .. from listener in ListenersOf(ports)
               where listener.Tls is not null && store.UsableBy(listener).Length == 0
               select $"listener {listener.Name} has no usable certificate",
            .. store.Errors.Select(static error => $"certificate {error.Key}: {error.Value}").Order(StringComparer.Ordinal),
        ];
        return problems.Length > 0 ? string.Join("; ", problems) : null;
    }

    private static IEnumerable<(VirtualListener Listener, string Host, ApiRule Rule)> ServedRules(
        IEnumerable<ApiListenerConfig> ports) =>
        from listener in ListenersOf(ports)
        from host in listener.Hosts.Values
        from rule in host.Rules
        select (listener, host.Hostname, rule);

    private static IEnumerable<string> GuardsOf(ApiRule rule, VirtualListener listener) =>
    [
        .. (listener.Override?.Policy?.Kinds ?? []).Select(static kind => $"{kind} (Override)"),
        .. (rule.Policy?.Kinds ?? []).Select(kind => rule.Policy!.Inherited?.Has(kind) == true ? $"{kind} (Default)" : kind),
    ];

    /// <summary>A gateway with several addresses has each listener at all of them.</summary>
    private static IEnumerable<VirtualListener> ListenersOf(IEnumerable<ApiListenerConfig> ports) =>
        ports.SelectMany(static port => port.Listeners.Values).DistinctBy(static it => (it.Name, it.Hostname, it.Port));

    private static string TlsOf(VirtualListener listener) => listener switch
    {
        { ClientValidation: not null } => ", TLS with client certificates",
        { Tls: not null } => ", TLS",
        { Protocol: GatewayListener.Sni } => ", TLS passthrough",
        _ => string.Empty,
    };

    private static string HostOf(string pattern) => pattern.Length > 0 ? pattern : "*";

    private static string ActionOf(ApiTarget target) => target switch
    {
        { Error: { } error } => $"500: {error}",
        { Redirect: { } redirect } => string.Create(CultureInfo.InvariantCulture, $"redirect {redirect.Status}"),
        _ => string.Join(" or ", target.Upstreams.Select(static upstream => upstream.Name)),
    };
}
