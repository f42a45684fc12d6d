using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The requests to <c>/v1/cluster</c>.</summary>
internal static class JoinApi
{
    private static JoinJson Json => JoinJson.Default;

    public static ConsulRequest<JoinTokenInfo> CreateToken(JoinTokenRequest wish) =>
        ApiRequest.Put(JoinPaths.Token, wish, Json.JoinTokenRequest, Json.JoinTokenInfo);

    public static ConsulRequest<JoinTokenInfo[]> ListTokens() => ApiRequest.Get(JoinPaths.Tokens, Json.JoinTokenInfoArray);

    /// <returns>A request whose result is false if there was no such token.</returns>
    public static ConsulRequest<bool> DeleteToken(string id) =>
        new("DELETE", $"{JoinPaths.Token}/{id}", static response => response.RequireOk().BodyText.Trim() == "true");

    /// <returns>A request whose result is null if the member is alive, and <paramref name="force"/> is false.</returns>
    public static ConsulRequest<NodeRemoval?> RemoveNode(string name, bool force) =>
        new ConsulRequest<NodeRemoval?>("DELETE", JoinPaths.Node + name, ReadRemoval).With(JoinPaths.Force, force ? "1" : null);

    private static NodeRemoval? ReadRemoval(ConsulAnswer response) =>
        response.StatusCode == JoinPaths.StillAliveStatus ? null : response.RequireOk().ReadJson(Json.NodeRemoval);
}
