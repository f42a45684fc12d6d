namespace K8sConsul.Proxy.Tests.Guards;

/// <summary>A rule of a gateway, or a permission of an intention.</summary>
/// <param name="Rewrite">What replaces the prefix; null if the path stays.</param>
/// <param name="Handler">If the rule is a guard for the host, header or parameter of one handler: the status of that handler.</param>
internal sealed record GeneratedRule(string Prefix, bool IsGuard, string? Rewrite = null, int? Handler = null)
{
    private const string Jwt = "'JWT':{'Providers':[{'Name':'sso'}]}";

    /// <summary>Listed, they reach the server, as they do behind a JWT guard.</summary>
    private const string Readings = "'RequestHeaders':['SCRIPT_NAME','X-HTTP-Method-Override','X-HTTP-Method','X-Method-Override']";

    /// <summary>The same route with guards that ask the service <c>login</c>.</summary>
    public static string WithExternalAuth(string route) =>
        route.Replace(Jwt, "'ExternalAuth':{'Service':'login','Path':'/'," + Readings + "}")
            .Replace("'ExemptFrom':['jwt']", "'ExemptFrom':['external-auth']");

    /// <summary>It takes only requests with the header x-canary: 1.</summary>
    public bool IsCanary { get; init; }

    public bool IsDeclaredException { get; init; }

    private string Guards => (IsGuard, IsDeclaredException) switch
    {
        (true, _) => Jwt + ",",
        (_, true) => "'ExemptFrom':['jwt'],",
        _ => "",
    };

    private (string Name, string Value)? Header => (Handler, IsCanary) switch
    {
        (Site.ByHost, _) => ("Host", "admin.test"),
        (Site.ByHeader, _) => ("x-debug", "1"),
        (_, true) => ("x-canary", "1"),
        _ => null,
    };

    /// <summary>Whether the rule is meant to forward the requests of a handler.</summary>
    public bool LeadsTo(int status) =>
        Handler is null ? Site.PathOf(status) is { } path && Site.IsAtOrBelow(path, Rewrite ?? Prefix) : Handler == status;

    /// <summary>The response names the rule by its index.</summary>
    public string ToRouteRule(int index)
    {
        string header = Header is var (name, value) ? $",'Headers':{{'Match':'exact','Name':'{name}','Value':'{value}'}}" : "";
        string query = Handler == Site.ByQuery ? ",'Query':{'Match':'exact','Name':'debug','Value':'1'}" : "";
        string rewrite = Rewrite is null ? "null" : $"{{'Path':'{Rewrite}'}}";
        return $"{{'Matches':{{'Path':{{'Match':'prefix','Value':'{Prefix}'}}{header}{query}}},"
            + $"'Filters':{{{Guards}'URLRewrite':{rewrite}}},"
            + $"'ResponseFilters':{{'Headers':{{'Set':{{'x-rule':'{index}'}}}}}},'Services':{{'Name':'db'}}}}";
    }

    public string ToPermission()
    {
        string header = Header is var (name, value) ? $",'Header':{{'Name':'{name}','Exact':'{value}'}}" : "";
        return $"{{'Action':'allow',{Guards}'HTTP':{{'PathPrefix':'{Prefix}'{header}}}}}";
    }
}
