using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Certificates;

/// <summary>The routes, the leader duty and the metrics of the CA.</summary>
internal sealed class CaModule : IDisposable
{
    /// <summary>Several times an RSA key of 8192 bits with its certificate.</summary>
    private const long BodyBytesMax = 32 * 1024;

    private readonly SigningEndpoints _signing;

    /// <param name="sendToLeader">Runs a request of this server in its own datacenter.</param>
    public CaModule(ServerContext server, ApiHandler sendToLeader)
    {
        var ingressNames = new IngressDnsNames(server.Options.Mesh.Domains, server.Options.Datacenter);
        States = new CaStateCache(server.Store);
        Manager = new CaManager(server, States);
        Endpoints = new CaEndpoints(server, States, Manager, ingressNames, sendToLeader);
        _signing = new SigningEndpoints(server, States, Manager, ingressNames);
        Manager.CheckInitialConfiguration();
        server.Metrics.Gauge("mesh.active-root-ca.expiry", () => SecondsUntil(States.Current.ActiveRoot?.NotAfter));
        server.Metrics.Gauge("mesh.active-signing-ca.expiry", () => SecondsUntil(States.Current.Signer?.NotAfter));

        float? SecondsUntil(DateTimeOffset? expiry) => (float?)(expiry - server.Time.GetUtcNow())?.TotalSeconds;
    }

    public CaStateCache States { get; }

    public CaManager Manager { get; }

    public CaEndpoints Endpoints { get; }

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
                bind.Put(ApiScope.Leader, operates, static m => m.Endpoints.SetConfigurationAsync))
            {
                BodyBytesMax = BodyBytesMax,
                TellsFailedReads = false,
            },

            // Agents serve this path themselves, and forward what their cache cannot answer. Earlier releases always forward it.
            Internal("/v1/agent/connect/ca/roots", bind.Get(ApiScope.Read, Permission.Open, static m => m.Endpoints.RootsAsync)),
            Internal(CaRpc.StatusPath, bind.Get(ApiScope.Read, Permission.Open, static m => m.Endpoints.StatusAsync)),
            Internal(CaRpc.InitializePath, bind.Put(ApiScope.Leader, Permission.Open, static m => m.Endpoints.InitializeAsync)),
            Internal(CaRpc.LeafPath, bind.Put(ApiScope.Leader, writesService, static m => m._signing.SignLeafAsync)),
            Internal(CaRpc.IntermediatePath, bind.Put(ApiScope.Leader, operates, static m => m._signing.SignIntermediateAsync)),
        ];

        static ApiRoute Internal(string path, ApiOperation operation) =>
            new(path, operation) { IsInternal = true, BodyBytesMax = BodyBytesMax };
    }

    public void Dispose() => Manager.Dispose();
}
