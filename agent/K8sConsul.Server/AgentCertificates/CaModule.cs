using K8sConsul.Server.Api;

namespace K8sConsul.Server.AgentCertificates;

/// <summary>The routes of the CA.</summary>
internal sealed class CaModule(ServerContext server, AgentCas agentCas)
{
    private readonly AgentCaEndpoints _endpoints = new(server.Reader, agentCas);

    public static IEnumerable<ApiRoute> Routes(RouteBinder<CaModule> bind) =>
    [
        new("/v1/connect/ca/roots", bind.Get(ApiScope.Read, Permission.Open, static m => m._endpoints.RootsAsync)),
        new("/v1/agent/connect/ca/roots", bind.Get(ApiScope.Read, Permission.Open, static m => m._endpoints.RootsAsync)),
    ];
}
