using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Authorization;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Relaying;

/// <summary>
/// Finds out what a token of HashiCorp's Consul grants, for the endpoints that our agents answer themselves. A token cannot read its own
/// policies and roles, so the relay's token does that.
/// </summary>
internal sealed class SourceTokens(SourceClient source, RelayToken own, ApiSource self, TimeProvider time)
{
    private readonly TokenGrants _grants = new(self.Datacenter);

    /// <summary>Responds as <see cref="AclSystemEndpoints.GrantsPath"/> does.</summary>
    public async ValueTask<ApiResponse> ResolveAsync(string secret, CancellationToken cancellationToken)
    {
        try
        {
            ApiRequest request = Get("token/self", secret);
            using ApiResponse response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
            TokenRecord token = response.Status switch
            {
                200 => AclBody.Token(response.Body.Span).Token,

                // Since its release 1.15, Consul may respond with 404. Taking that for an outage would extend a deleted token.
                403 or 404 => throw AclDenial.UnknownToken,
                _ => throw ApiRefusedException.From(response),
            };
            ResolvedToken resolved = await GatherAsync(token, cancellationToken).ConfigureAwait(false);
            return ApiResponse.Json(request, resolved.Write);
        }
        catch (GoJsonException unknown)
        {
            // A field that we do not know may restrict the token.
            return Unreadable($"cannot read the ACLs of HashiCorp's Consul: {unknown.Message}").ToResponse();
        }
        catch (ApiRefusedException refused)
        {
            return refused.ToResponse();
        }
    }

    /// <summary>This is no outage, so no down policy may extend the rights that the token had before.</summary>
    private static ApiRefusedException Unreadable(string text) => ApiRefusedException.Failed(text, RefusalCode.UnreadableRules);

    private async Task<ResolvedToken> GatherAsync(TokenRecord token, CancellationToken cancellationToken)
    {
        string reader = await own.ReadAsync(cancellationToken).ConfigureAwait(false);
        List<RoleRecord> roles = [];
        foreach (AclLink link in token.Roles)
        {
            roles.Add(AclBody.Role(await ReadAsync("role/" + link.Id, reader, cancellationToken).ConfigureAwait(false)));
        }

        List<PolicyRecord> policies = [];
        IEnumerable<AclLink> links = token.Policies.Concat(roles.SelectMany(static role => role.Policies));
        foreach (string id in links.Select(static link => link.Id).Distinct(StringComparer.Ordinal))
        {
            policies.Add(AclBody.Policy(await ReadAsync("policy/" + id, reader, cancellationToken).ConfigureAwait(false)));
        }

        // The response has the rules of a legacy token, but not its type.
        token = token.LegacyRules.Length > 0 ? token with { LegacyType = TokenRecord.ClientType } : token;
        return new ResolvedToken(
            token.AccessorId, _grants.Of(token, [.. roles], [.. policies], self.Datacenter), token.ExpirationTime - time.GetUtcNow())
        {
            Identity = TokenAuthorizers.IdentityOf(token) with { CreateTime = null },
        };
    }

    /// <summary>No record is skipped, because it may deny something. Consul leaves out the links to deleted ones itself.</summary>
    private async Task<byte[]> ReadAsync(string path, string reader, CancellationToken cancellationToken)
    {
        using ApiResponse response = await SendAsync(Get(path, reader), cancellationToken).ConfigureAwait(false);
        if (response.Status == 200)
        {
            return response.Body.ToArray();
        }

        string reason = Encoding.UTF8.GetString(response.Body.Span);
        throw response.Status is 429 or >= 500
            ? ApiRefusedException.From(response)
            : Unreadable($"migration.token_file cannot read {path} of HashiCorp's Consul: {reason}");
    }

    /// <summary>
    /// Any server may answer, as it does for HashiCorp's client, so that tokens work without a leader. A follower may lack a new record,
    /// so the leader confirms a refusal if it can.
    /// </summary>
    private async Task<ApiResponse> SendAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ApiRequest stale = request.WithParameter("stale", string.Empty);
        ApiResponse first = await source.SendAsync(stale, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        ApiResponse? unused = first;
        try
        {
            if (first.Status is not (403 or 404))
            {
                unused = null;
                return first;
            }

            ApiResponse second = await source.SendAsync(request, isRepeatable: true, cancellationToken).ConfigureAwait(false);
            if (second.Code == RefusalCode.NoLeader)
            {
                unused = second;
                return first;
            }

            return second;
        }
        finally
        {
            unused?.Dispose();
        }
    }

    private ApiRequest Get(string path, string secret) => new() { Method = "GET", Path = "/v1/acl/" + path, Token = secret, Source = self };
}
