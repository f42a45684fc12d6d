using K8sConsul.Mesh.Rules;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh.ApiEntries;

/// <summary>Validates one entry of an API gateway. References may dangle, so that entries can be written in any order.</summary>
internal static class ApiEntryRules
{
    private const int ListenersMax = 64;
    private const int HostnamesMax = 64;
    private const int MatchesMax = 1024;
    private const int ParentsMax = 32;
    private const int ServicesMax = 32;

    public static string? Validate(ApiGatewaySpec spec) =>
        When(spec.Listeners.Count == 0, "api gateway must have at least one listener")
        ?? When(spec.Listeners.Count > ListenersMax, $"an api gateway can have at most {ListenersMax} listeners")
        ?? Unique(spec.Listeners.Select(static it => it.Name), static name => $"found multiple listeners with the name {Quote(name)}")
        ?? Each(spec.Listeners, static (listener, i) => Within($"Listeners[{i}] ", Listener(listener)))
        ?? Each(spec.Listeners.GroupBy(static listener => listener.Port), SharedPort)
        ?? Within("Forwarding.", spec.Forwarding?.FindError());

    public static string? Validate(FileCertificateSpec spec) =>
        When(CountSet(spec.Certificate, spec.PrivateKey) < 2, "Certificate and PrivateKey are required")
        ?? When(
            spec.Certificate.Concat(spec.PrivateKey).Any(char.IsControl),
            "Certificate and PrivateKey must be the paths of PEM files, and not their content");

    public static string? Validate(TcpRouteSpec spec) =>
        Parents(spec.Parents)
        ?? When(spec.Services.Count > 1, "tcp-route currently only supports one service")
        ?? Each(spec.Services, static service => ServiceName(service.Name))
        ?? GatewayRuleChecks.Validate(RouteTranslation.RuleOf(string.Empty, spec));

    public static string? Validate(HttpRouteSpec spec) =>
        Parents(spec.Parents)
        ?? When(spec.Hostnames.Count > HostnamesMax, $"a route can have at most {HostnamesMax} host names")
        ?? When(
            spec.Rules.Sum(static rule => Math.Max(rule.Matches.Count, 1)) > MatchesMax, $"a route can have at most {MatchesMax} matches")
        ?? Each(spec.Hostnames, Hostname)
        ?? HttpRules.RegexCount(spec.Rules.SelectMany(static rule => rule.Matches).Select(RouteTranslation.MatchOf))
        ?? Each(spec.Rules, static (rule, i) => Within($"Rules[{i}] ", Rule(rule)));

    private static string? Listener(ApiListener listener)
    {
        string protocol = listener.ProtocolOrDefault();
        ApiListenerTls tls = listener.Tls;
        bool hasTlsSettings = CountSet(tls.MinVersion, tls.MaxVersion, tls.ClientCaFile) + tls.CipherSuites.Count > 0;
        return Name("Name", listener.Name)
            ?? Port("Port", listener.Port)
            ?? When(protocol is not (GatewayListener.Http or GatewayListener.Tcp), $"Protocol must be http or tcp, not {Quote(protocol)}")
            ?? When(protocol == GatewayListener.Tcp && listener.Hostname.Length > 0, "Hostname is not supported for the tcp protocol")
            ?? (listener.HostnameOrEmpty() is { Length: > 0 } hostname ? Hostname(hostname) : null)
            ?? When(hasTlsSettings && tls.Certificates.Count == 0, "TLS has settings but no Certificates, so it would take plain text")
            ?? MeshRules.Tls(tls.MinVersion, tls.MaxVersion, tls.CipherSuites)
            ?? When(tls.ClientCaFile.Any(char.IsControl), "ClientCAFile must be the path of a PEM file, and not its content")
            ?? Each(tls.Certificates, CertificateReference)
            ?? Within("Default: ", Policy(listener.Default, protocol))
            ?? Within("Override: ", Policy(listener.Override, protocol));
    }

    private static string? Policy(ListenerPolicy policy, string protocol) =>
        When(protocol == GatewayListener.Tcp && policy.Jwt is { Providers.Count: > 0 }, "JWT is not supported for the tcp protocol")
        ?? When(protocol == GatewayListener.Tcp && policy.ExternalAuth is not null, "ExternalAuth is not supported for the tcp protocol")
        ?? policy.FindError()
        ?? AuthService(policy.ExternalAuth);

    private static string? AuthService(GatewayExternalAuth? auth) => auth is null ? null : Name("ExternalAuth.Service", auth.Service);

    private static string? CertificateReference(EntryReference reference) =>
        When(
            reference.Kind != ConfigEntryKinds.FileSystemCertificate,
            $"the Kind of a certificate must be {ConfigEntryKinds.FileSystemCertificate}, which keeps its key out of snapshots")
        ?? When(reference.Name.Length == 0, "a certificate needs a Name");

    private static string? SharedPort(IGrouping<int, ApiListener> listeners) =>
        When(
            listeners.DistinctBy(static it => (it.ProtocolOrDefault(), it.Tls.Certificates.Count > 0)).Count() > 1,
            $"the listeners on port {listeners.Key} must have the same protocol, and all or none of them TLS")
        ?? Unique(
            listeners.Select(static it => it.HostnameOrEmpty()), _ => $"two listeners on port {listeners.Key} have the same Hostname");

    private static string? Hostname(string name) => When(
        name.EndsWith('.') || !MeshNames.IsHostPattern(name),
        $"{Quote(name)} is not a host name; a wildcard can only be the leftmost label");

    private static string? Parents(IReadOnlyList<EntryReference> parents) =>
        When(parents.Count > ParentsMax, $"a route can have at most {ParentsMax} parents") ?? Each(parents, Parent);

    private static string? Parent(EntryReference parent) =>
        When(
            parent.Kind is not ("" or ConfigEntryKinds.ApiGateway),
            $"unsupported parent kind: {Quote(parent.Kind)}, must be 'api-gateway'")
        ?? When(parent.Name.Length == 0, "a parent needs a Name");

    private static string? ServiceName(string name) =>
        When(name is "" or MeshNames.Wildcard, "a service needs a Name, which cannot be a wildcard") ?? Name("Service name", name);

    private static string? Rule(HttpRouteRule rule)
    {
        bool rewrites = rule.Services.Select(static it => it.Filters).Append(rule.Filters).Any(static it => it.UrlRewrite?.Path.Length > 0);
        return When(rule.Services.Count > ServicesMax, $"can have at most {ServicesMax} services")
            ?? Each(rule.Matches, static (match, i) => Within($"Matches[{i}] ", Match(match)))
            ?? When(
                rewrites && rule.Matches.Any(static match => RouteTranslation.MatchOf(match).PathRegex.Length > 0),
                "URLRewrite needs an exact path or a prefix, and not a regular expression")
            ?? Filters(rule.Filters, rule.ResponseFilters)
            ?? GatewayRuleChecks.Validate(RouteTranslation.SettingsOf(rule.Filters))
            ?? AuthService(rule.Filters.ExternalAuth)
            ?? Each(rule.Filters.RequestMirrors, static mirror => Within("RequestMirrors: ", ServiceName(mirror.Name)))
            ?? When(rule.Filters.Cors is { AllowOrigins.Count: 0 }, "CORS needs AllowOrigins")
            ?? (rule.Filters.RequestRedirect is { } redirect ? Within("RequestRedirect ", Redirect(redirect, rule)) : null)
            ?? Each(rule.Services, static (service, i) => Within($"Services[{i}] ", Service(service)));
    }

    private static string? Redirect(RouteRedirect redirect, HttpRouteRule rule) =>
        When(
            rule is not { Services.Count: 0, Filters: { UrlRewrite: null, RequestMirrors.Count: 0 } },
            "forwards nothing, so its rule cannot have Services, URLRewrite or RequestMirrors")
        ?? When(redirect.Hostname.Length > 0 && !MeshNames.IsHostName(redirect.Hostname), "Hostname must be a host name without a port")
        ?? (redirect.Path is { } path ? RedirectPath(path, rule) : null);

    private static string? RedirectPath(RouteRedirectPath path, HttpRouteRule rule) =>
        When(CountSet(path.ReplaceFullPath, path.ReplacePrefixMatch) != 1, "Path needs either ReplaceFullPath or ReplacePrefixMatch")
        ?? When(
            !RequestTarget.IsOriginForm(path.ReplacePrefixMatch.Or(path.ReplaceFullPath)),
            "Path must start with '/' and be percent-encoded")
        ?? When(
            path.ReplacePrefixMatch.Length > 0 && rule.Matches.Any(static match => RouteTranslation.MatchOf(match).PathPrefix.Length == 0),
            "ReplacePrefixMatch needs matches with a prefix");

    private static string? Match(RouteMatch match)
    {
        HttpMatch conditions = RouteTranslation.MatchOf(match);
        bool isIncomplete = match.Path.Match.Length == 0
            ? match.Path.Value.Length > 0
            : CountSet(conditions.PathExact, conditions.PathPrefix, conditions.PathRegex) == 0;
        return When(isIncomplete, "Path needs a Value and a Match of exact, prefix or regex") ?? HttpRules.Match(conditions);
    }

    private static string? Service(HttpRouteService service) =>
        ServiceName(service.Name)
        ?? NotNegative("Weight", service.Weight)
        ?? When(
            service.Filters is not { RetryFilter: null, TimeoutFilter: null },
            "RetryFilter and TimeoutFilter belong to the Filters of the rule, and not to those of a service")
        ?? When(
            service.Filters is not { RequestRedirect: null, RequestMirrors.Count: 0, Cors: null, AllowedAddresses: null, Limits: null }
                || service.Filters.Jwt is { Providers.Count: > 0 },
            "RequestRedirect, RequestMirrors, CORS, AllowedAddresses, JWT and Limits belong to the Filters of the rule")
        ?? When(
            service.Filters is not { ExemptFrom.Count: 0, ExactGuards: false },
            "ExemptFrom and ExactGuards belong to the Filters of the rule")
        ?? When(service.Filters.ExternalAuth is not null, "ExternalAuth belongs to the Filters of the rule")
        ?? Filters(service.Filters, service.ResponseFilters);

    private static string? Filters(RouteFilters request, RouteResponseFilters response) =>
        Each(request.Headers, static headers => HttpRules.Modifiers(headers, response: null))
        ?? Each(response.Headers, static headers => HttpRules.Modifiers(request: null, headers))
        ?? When(
            request.UrlRewrite is { Path.Length: > 0 } rewrite && !RequestTarget.IsOriginForm(rewrite.Path),
            "URLRewrite.Path must start with '/' and be percent-encoded")
        ?? HttpRules.Timeout("RequestTimeout", request.TimeoutFilter?.RequestTimeout)
        ?? HttpRules.Timeout("IdleTimeout", request.TimeoutFilter?.IdleTimeout)
        ?? HttpRules.Timeout("AttemptTimeout", request.TimeoutFilter?.AttemptTimeout)
        ?? HttpRules.Timeout("ResponseHeaderTimeout", request.TimeoutFilter?.ResponseHeaderTimeout)
        ?? (request.RetryFilter is { } retry ? HttpRules.Retries(retry.NumRetries, retry.RetryOn, retry.RetryOnStatusCodes) : null);
}
