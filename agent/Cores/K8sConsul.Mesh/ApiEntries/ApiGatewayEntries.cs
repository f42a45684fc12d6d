namespace K8sConsul.Mesh.ApiEntries;

/// <summary>An API gateway on a machine: its entry, and the routes and certificates that belong to it.</summary>
/// <remarks>
/// An imported entry can have a setting that a write would refuse, such as an unknown field. Such a gateway has no listeners. Such a route
/// responds with an error, so that its requests neither pass unchecked nor fall through to another route.
/// </remarks>
public sealed class ApiGatewayEntries
{
    private readonly IConfigEntries _entries;
    private bool? _isValid;

    private ApiGatewayEntries(OpaqueEntry entry, IConfigEntries entries)
    {
        _entries = entries;
        Entry = entry;
        Listeners = entry.ReadLeniently<ApiGatewaySpec>().WithoutEmptyJwt().Listeners;
    }

    public OpaqueEntry Entry { get; }

    public IReadOnlyList<ApiListener> Listeners { get; }

    public IReadOnlyList<RouteEntry> Routes => field ??= RouteEntry.Of(Entry.Name, _entries);

    /// <summary>All entries that <see cref="ToModel"/> reads.</summary>
    public IEnumerable<ConfigEntry> All => [Entry, .. Routes.Select(static route => route.Entry), .. Certificates];

    /// <summary>The services that the attached routes lead to, and those that the listeners ask, each once.</summary>
    public IEnumerable<string> Services => Listeners.SelectMany(RoutesOn)
        .SelectMany(static route => route.Services)
        .Concat(Listeners.SelectMany(static listener => listener.AuthServices()))
        .Distinct(StringComparer.Ordinal);

    internal bool IsValid => _isValid ??= Entry.Validate() is null;

    internal GatewaySize Size => Listeners
        .SelectMany(RoutesOn, (listener, route) => (route.Size, Copies: route.HostnamesOn(Entry.Name, listener).Length))
        .Aggregate(GatewaySize.Zero, static (sum, served) => sum.Plus(served.Size, served.Copies));

    private IEnumerable<OpaqueEntry> Certificates => Listeners
        .SelectMany(static listener => listener.Tls.Certificates)
        .DistinctBy(static reference => reference.Name, StringComparer.Ordinal)
        .Select(reference => _entries.Find(ConfigEntryKinds.FileSystemCertificate, reference.Name))
        .OfType<OpaqueEntry>();

    private IEnumerable<string> ClientCaFiles =>
        Listeners.Select(static it => it.Tls.ClientCaFile).Where(static file => file.Length > 0).Distinct(StringComparer.Ordinal);

    /// <returns>Null if the gateway has no entry.</returns>
    public static ApiGatewayEntries? Find(string name, IConfigEntries entries) =>
        entries.Find(ConfigEntryKinds.ApiGateway, name) is OpaqueEntry entry ? new ApiGatewayEntries(entry, entries) : null;

    /// <summary>The oldest first. A TCP listener has at most one.</summary>
    public IEnumerable<RouteEntry> RoutesOn(ApiListener listener)
    {
        IEnumerable<RouteEntry> attached = Routes.Where(route => route.HostnamesOn(Entry.Name, listener).Length > 0);
        return listener.ProtocolOrDefault() == GatewayListener.Tcp ? attached.Take(1) : attached;
    }

    /// <param name="warnings">Gets the reason for each entry that is not served as it was written.</param>
    public GatewayModel ToModel(ICollection<string> warnings)
    {
        if (Entry.Validate() is { } error)
        {
            warnings.Add($"{Entry.Kind} {Entry.Name} is not served: {error}");
            return new GatewayModel();
        }

        var rules = new SharedRules(Routes.ToDictionary(static route => route, route => ServedRules(route, warnings)));
        return new GatewayModel
        {
            Listeners = [.. Listeners.Select(listener => ListenerOf(listener, rules))],
            Backends = [.. Services.Select(BackendOf)],
            Certificates = [.. Certificates.Select(CertificateOf)],
            Authorities = [.. ClientCaFiles.Select(static file => new GatewayAuthority { Name = file, File = file })],
            Forwarding = Entry.ReadLeniently<ApiGatewaySpec>().Forwarding,
        };
    }

    private static GatewayRule[] ServedRules(RouteEntry route, ICollection<string> warnings)
    {
        if (route.Error is not { } error)
        {
            return [.. route.Rules];
        }

        string reason = $"{route.Entry.Kind} {route.Entry.Name} is not served: {error}";
        warnings.Add(reason);
        return [.. route.Rules.Select(rule => rule.Failing(reason) with { Match = Evaluable(rule.Match) })];

        // Conditions that cannot be evaluated would match nothing, so the rule takes all requests with its path.
        static HttpMatch Evaluable(HttpMatch match) =>
            new HttpMatcher(match).IsValid ? match : new HttpMatch { PathExact = match.PathExact, PathPrefix = match.PathPrefix };
    }

    private static GatewayBackend BackendOf(string service) => new() { Name = service, Kind = GatewayBackend.Mesh, Services = [service] };

    private static GatewayCertificate CertificateOf(OpaqueEntry entry)
    {
        FileCertificateSpec files = entry.ReadLeniently<FileCertificateSpec>();
        return new GatewayCertificate { Name = entry.Name, CertificateFile = files.Certificate, PrivateKeyFile = files.PrivateKey };
    }

    private static GatewayListenerTls? TlsOf(ApiListenerTls tls) => tls.Certificates.Count == 0 ? null : new()
    {
        Certificates = [.. tls.Certificates.Select(static reference => reference.Name)],
        Policy = new() { TlsMinVersion = tls.MinVersion, TlsMaxVersion = tls.MaxVersion, CipherSuites = tls.CipherSuites },
        ClientValidation = tls.ClientCaFile.Length > 0 ? new() { Authority = tls.ClientCaFile } : null,
    };

    private GatewayListener ListenerOf(ApiListener listener, SharedRules rules)
    {
        IEnumerable<GatewayHost> hosts = RoutesOn(listener)
            .Where(static route => route.Rules.Count > 0)
            .SelectMany(route => route.HostnamesOn(Entry.Name, listener), static (route, hostname) => (Route: route, Hostname: hostname))
            .GroupBy(static pair => pair.Hostname, static pair => pair.Route, StringComparer.Ordinal)
            .Select(routes => new GatewayHost { Hostname = routes.Key, Rules = rules.Of([.. routes]) });
        return new GatewayListener
        {
            Name = listener.Name,
            Port = listener.Port,
            Protocol = listener.ProtocolOrDefault(),
            Hostname = listener.HostnameOrEmpty(),
            Tls = TlsOf(listener.Tls),
            Default = listener.Default,
            Override = listener.Override,
            Hosts = [.. hosts],
        };
    }
}
