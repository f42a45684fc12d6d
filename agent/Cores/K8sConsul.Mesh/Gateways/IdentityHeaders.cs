namespace K8sConsul.Mesh;

/// <summary>The headers in which the service of a <see cref="GatewayExternalAuth"/> tells a backend who has called.</summary>
/// <remarks>
/// A backend trusts them on all its paths, so no client may send them to it, not even through a rule without the guard. They are removed
/// only for that backend, or the author of one route could take any header from the services of others.
/// </remarks>
public static class IdentityHeaders
{
    private static readonly string[] _reserved =
    [
        "Connection", "Keep-Alive", "Proxy-Connection", "Transfer-Encoding", "TE", "Trailer", "Upgrade", "Expect", "Set-Cookie",
        "Content-Length", "Content-Type", "Content-Encoding", "Forwarded", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host",
        "X-Forwarded-Port", "X-Forwarded-Client-Cert", "Client-Cert",
    ];

    /// <summary>Those of oauth2-proxy and Authelia, which leave a header out if the user has no value for it.</summary>
    private static readonly string[] _usual =
    [
        "X-Auth-Request-User", "X-Auth-Request-Email", "X-Auth-Request-Groups", "X-Auth-Request-Preferred-Username",
        "X-Auth-Request-Access-Token", "Remote-User", "Remote-Groups", "Remote-Name", "Remote-Email",
    ];

    /// <summary>The names that are known before the service has responded. The wildcard stands for the usual ones.</summary>
    public static IEnumerable<string> Of(GatewayExternalAuth guard) =>
        guard.ResponseHeaders.SelectMany(static name => name == MeshNames.Wildcard ? _usual : [name]);

    /// <summary>The backends of a Kubernetes Service are named <c>namespace/name:port</c>, and lead to the same pods.</summary>
    public static string ServiceOf(string backend) =>
        backend.Contains('/', StringComparison.Ordinal) ? backend.Split(':')[0] : backend;

    /// <summary>Whether a header describes the message or the connection, or changes the request that the guards have judged.</summary>
    public static bool IsReserved(string name) =>
        RequestReadings.DependOn(name) || Array.Exists(_reserved, reserved => HeaderSpellings.AreAlike(name, reserved));

    /// <summary>The names that clients must not send, by the name of the backend. A name can occur several times.</summary>
    public static ILookup<string, string> ByBackend(GatewayModel model)
    {
        IEnumerable<(string Backend, GatewayExternalAuth Guard)> guarded =
            from listener in model.Listeners
            from rule in listener.Hosts.Select(static host => host.Rules).Distinct().SelectMany(static rules => rules)
            where (rule.ExternalAuth ?? listener.Default.ExternalAuth ?? listener.Override.ExternalAuth) is not null
            from guard in new[] { rule.ExternalAuth, listener.Default.ExternalAuth, listener.Override.ExternalAuth }
            where guard is not null
            from backend in rule.Backends()
            select (backend, guard);
        return guarded.Distinct()
            .SelectMany(static it => Of(it.Guard).Where(IsOnlyFromService), static (it, name) => (it.Backend, Name: name))
            .ToLookup(static it => it.Backend, static it => it.Name, StringComparer.Ordinal);
    }

    /// <summary>Clients bring their own credentials to rules without the guard. Only an invalid guard lists a reserved name.</summary>
    private static bool IsOnlyFromService(string name) =>
        !IsReserved(name) && !HeaderSpellings.AreAlike(name, "Authorization") && !HeaderSpellings.AreAlike(name, "Cookie");
}
