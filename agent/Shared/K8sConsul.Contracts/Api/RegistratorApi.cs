using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/internal/registrator</c>. Only an agent that was started with K8SCONSUL_REGISTRATOR_WAIT has these routes.</summary>
public static class RegistratorApi
{
    /// <summary>Reports that the services of the node's pods are registered, so that the agent may sync with the catalog.</summary>
    public static ConsulRequest<Nothing> Synced() => ApiRequest.Put("/v1/internal/registrator/synced");

    /// <summary>The nodes whose agent is restarting, and whose pods this agent's registrator follows meanwhile.</summary>
    public static ConsulRequest<List<string>> StandIn() =>
        ApiRequest.Get("/v1/internal/registrator/stand-in", ConsulJsonContext.Default.ListString);
}
