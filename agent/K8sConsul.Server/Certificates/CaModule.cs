using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates;

/// <summary>The CA, which signs the certificates of mesh services and of client agents.</summary>
internal sealed class CaModule : IServerModule<CaModule>, IDisposable
{
    /// <summary>Several times an RSA key of 8192 bits with its certificate.</summary>
    private const long BodyBytesMax = 32 * 1024;

    private readonly ServerContext _server;
    private readonly ConsulServerOptions _options;
    private readonly SigningEndpoints _signing;
    private readonly VaultClients _vaultClients;
    private readonly VaultMonitor _vaultMonitor;

    /// <param name="dispatch">Dispatches this server's own request for a route, which takes it to the leader.</param>
    /// <param name="findAuthorizer">Resolves a token; returns null for an unknown one.</param>
    /// <param name="members">The members of the LAN pool.</param>
    public CaModule(
        ServerContext server,
        Func<ApiRequest, ApiRoute, CancellationToken, ValueTask<ApiResponse>> dispatch,
        Func<string, CancellationToken, ValueTask<Authorizer?>> findAuthorizer,
        Func<IEnumerable<Member>> members)
    {
        _server = server;
        _options = server.Options;
        var ingressNames = new IngressDnsNames(server.Options.Mesh.Domains, server.Options.Datacenter);
        States = new CaStateCache(server.Store);
        _vaultClients = new VaultClients(States, server.Options.Mesh, server.Time);
        _vaultMonitor = new VaultMonitor(server, States, _vaultClients);
        Signers = new CaSigners(_vaultClients, _vaultMonitor, server.Jobs.Job(JobKinds.CaSigning), server.Time);
        var vault = new VaultProvider(_vaultClients, _vaultMonitor, server.Time, server.Loggers.CreateLogger<VaultProvider>());
        PrimaryCaClient? primary = server.Options.Acl.HasPrimaryElsewhere ? new(server) : null;
        Manager = new CaManager(server, States, new CaPlanner(server, Signers, vault, primary, ingressNames, members), vault, primary);
        ApiRoute initialize = InitializeRoute(new RouteBinder<CaModule>(this, _options.Routes));
        Endpoints = new CaEndpoints(
            server, States, Manager, ingressNames, (request, cancellationToken) => dispatch(request, initialize, cancellationToken));
        _signing = new SigningEndpoints(server, States, Manager, Signers, ingressNames);
        Manager.CheckInitialConfiguration();
        server.Metrics.Registry.Gauge("mesh.active-root-ca.expiry", () => SecondsUntil(States.Current.ActiveRoot?.NotAfter));
        server.Metrics.Registry.Gauge("mesh.active-signing-ca.expiry", () => SecondsUntil(States.Current.Signing?.NotAfter));
        server.Metrics.Registry.Gauge("mesh.ca.vault.healthy", () => VaultProblem is not null ? 0 : _vaultMonitor.IsWatching ? 1 : null);
        if (_options is { SignsForClients: true, RpcTls: { } tls })
        {
            AgentSigner = new CertificateSigner(
                tls,
                States,
                Signers,
                findAuthorizer,
                _options.Datacenter,
                _options.Mesh.Domains,
                server.Time,
                server.Loggers.CreateLogger<CertificateSigner>());
        }

        float? SecondsUntil(DateTimeOffset? expiry) => (float?)(expiry - server.Time.GetUtcNow())?.TotalSeconds;
    }

    public CaStateCache States { get; }

    public CaManager Manager { get; }

    public CaSigners Signers { get; }

    public CaEndpoints Endpoints { get; }

    /// <summary>Why the CA cannot use Vault, or soon will not. Only a leader knows.</summary>
    public string? VaultProblem => _vaultMonitor.Problem ?? Manager.VaultFailure;

    /// <summary>Null unless this server signs certificates for client agents (<c>auto_encrypt.allow_tls</c>).</summary>
    public CertificateSigner? AgentSigner { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<CaModule> bind)
    {
        var operates = Permission.To(AclAccess.Write, AclResource.Operator);
        var writesService = Permission.To(AclAccess.Write, AclResource.Service, static request => request.Argument);
        return
        [
            new("/v1/connect/ca/roots", bind.Get(ApiScope.Read, Permission.Open, static m => m.Endpoints.RootsAsync)),
            new(
                "/v1/connect/ca/configuration",
                bind.Get(ApiScope.Read, operates, static m => m.Endpoints.GetConfigurationAsync),
                bind.Put(ApiScope.Leader, operates, static m => m.Endpoints.SetConfigurationAsync).WithExamples(CaExamples.Configure))
            {
                BodyBytesMax = BodyBytesMax,
                HasMetaOnFailure = false,
            },

            // Agents serve this path themselves, and forward what their cache cannot answer. Earlier releases always forward it.
            Internal("/v1/agent/connect/ca/roots", bind.Get(ApiScope.Read, Permission.Open, static m => m.Endpoints.RootsAsync)),
            Internal(CaRpc.StatusPath, bind.Get(ApiScope.Read, Permission.Open, static m => m.Endpoints.StatusAsync)),
            InitializeRoute(bind),
            Internal(
                CaRpc.LeafPath,
                bind.Put(ApiScope.Leader, writesService, static m => m._signing.SignLeafAsync).WithExamples(CaExamples.SignLeaf)),
            Internal(
                CaRpc.IntermediatePath,
                bind.Put(ApiScope.Leader, operates, static m => m._signing.SignIntermediateAsync).StoringNothing()),
        ];
    }

    /// <summary>The manager remembers the CA from before a restore, and puts back what running agents still need.</summary>
    public IEnumerable<LeaderDuty> LeaderDuties()
    {
        // Clients with auto_encrypt need a certificate of this cluster's own CA before they can send any request.
        var manager = new LeaderDuty("CA manager", Manager.RunAsync)
        {
            OutlivesRestore = true,
            RunsWhileRelaying = _options.SignsForClients,
        };
        return _options.Mesh.IsEnabled || _options.SignsForClients ? [manager, new("Vault monitor", _vaultMonitor.RunAsync)] : [];
    }

    public void Dispose()
    {
        Manager.Dispose();
        _vaultClients.Dispose();
    }

    private static ApiRoute InitializeRoute(RouteBinder<CaModule> bind) =>
        Internal(
            CaRpc.InitializePath,
            bind.Put(ApiScope.Leader, Permission.Open, static m => m.InitializeAsync).WithoutExamples("it takes no input"));

    private static ApiRoute Internal(string path, ApiOperation operation) =>
        new(path, operation) { IsInternal = true, BodyBytesMax = BodyBytesMax };

    private async ValueTask<ApiResponse> InitializeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        CaEndpoints.RequireEnabled(_server);
        await Manager.InitializeAsync(cancellationToken).ConfigureAwait(false);
        return ApiResponse.Empty();
    }
}
