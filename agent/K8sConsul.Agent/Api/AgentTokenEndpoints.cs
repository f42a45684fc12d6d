using K8sConsul.Acl;
using K8sConsul.Agent.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Api;

/// <summary><c>/v1/agent/token/:type</c>: gives the running agent a token for its own use.</summary>
/// <param name="tokens">The agent's.</param>
/// <param name="nodeName">Whose agent it is.</param>
/// <param name="onChanged">Others than <paramref name="tokens"/> remember what they had.</param>
internal sealed class AgentTokenEndpoints(AgentTokens tokens, string nodeName, Action onChanged)
{
    private readonly LongWork _disk = new();

    public IEnumerable<ApiRoute> Routes() =>
    [
        new ApiRoute("/v1/agent/token/", new ApiOperation("PUT", ApiScope.Agent, Permission.To(AclAccess.Write, AclResource.Agent, _ => nodeName), SetAsync)) { NeedsAcls = true },
    ];

    private async ValueTask<ApiResponse> SetAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // The names of three generations of Consul.
        AgentTokenKind kind = request.Argument switch
        {
            "default" or "acl_token" => AgentTokenKind.Default,
            "agent" or "acl_agent_token" => AgentTokenKind.Agent,
            "recovery" or "agent_recovery" or "agent_master" or "acl_agent_master_token" => AgentTokenKind.AgentRecovery,
            "replication" or "acl_replication_token" => AgentTokenKind.Replication,
            "config_file_service_registration" => AgentTokenKind.ConfigFileRegistration,
            "dns" => AgentTokenKind.Dns,
            _ => throw new ApiRefusedException(404, $"Token {GoText.Quote(request.Argument)} is unknown"),
        };
        string token = Decode(request);
        if (tokens.ArePersisted)
        {
            await _disk.QueueAsync(() => tokens.Set(kind, token), cancellationToken).ConfigureAwait(false);
        }
        else
        {
            tokens.Set(kind, token);
        }

        onChanged();
        return ApiResponse.Empty();
    }

    private static string Decode(ApiRequest request)
    {
        try
        {
            GoJsonValue body = JsonDecode.Object(request.Body.Span, "api.AgentToken");
            return body.Members.LastOrDefault(static member => string.Equals(member.Key, "Token", StringComparison.OrdinalIgnoreCase)).Value is { } token
                ? JsonDecode.Text(token, "AgentToken.Token")
                : string.Empty;
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.DecodeFailed(error);
        }
    }
}
