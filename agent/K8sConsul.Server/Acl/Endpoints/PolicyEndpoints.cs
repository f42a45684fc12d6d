using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/policy…</c></summary>
public sealed class PolicyEndpoints(StateReader reader, ICommandLog log)
{
    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        static (state, watches) => state.Whole.AclPolicies(watches),
        (RadixRange<PolicyRecord> policies) => ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            json.Items(policies, static (json, policy) => AclJson.WritePolicy(json, policy, withRules: false));
            json.EndArray();
        }),
        tellConsistency: false,
        cancellationToken);

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "policy");
        return ReadAsync(request, (state, watches) => state.Whole.AclPolicy(id, watches), cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadByNameAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.Argument.Length > 0 ? request.Argument : throw ApiRefusedException.BadRequest("Bad request: Missing policy Name");
        return ReadAsync(request, (state, watches) => state.Whole.AclPolicyByName(name, watches), cancellationToken);
    }

    internal ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PolicyRecord policy = Decode(request);
        return policy.Id.Length > 0
            ? throw ApiRefusedException.BadRequest("Bad request: Cannot specify the ID when creating a new policy")
            : StoreAsync(request, policy with { Id = Uuid.Create() });
    }

    internal ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "policy");
        PolicyRecord policy = Decode(request);
        if (policy.Id.Length > 0 && !string.Equals(policy.Id, id, StringComparison.OrdinalIgnoreCase))
        {
            throw ApiRefusedException.BadRequest("Bad request: Policy ID in URL and payload do not match");
        }

        PolicyRecord present = reader.Current.AclPolicy(id).Policy ?? throw ApiRefusedException.Failed($"cannot find policy {id}");
        if (BuiltinPolicies.Find(present.Id) is { } builtin)
        {
            if (!string.Equals(policy.Rules, present.Rules, StringComparison.Ordinal))
            {
                throw ApiRefusedException.Failed($"Changing the Rules for the builtin {builtin.Name} policy is not permitted");
            }

            if (policy.Datacenters.Count > 0)
            {
                throw ApiRefusedException.Failed($"Changing the Datacenters of the builtin {builtin.Name} policy is not permitted");
            }
        }

        return StoreAsync(request, policy with { Id = present.Id });
    }

    internal async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "policy");
        if (BuiltinPolicies.Find(id) is { } builtin)
        {
            throw ApiRefusedException.Failed($"Delete operation not permitted on the builtin {builtin.Name} policy");
        }

        return await AclRequests.DeleteAsync(log, request, CommandType.AclPolicyDelete, id, reader.Current).ConfigureAwait(false);
    }

    private async ValueTask<ApiResponse> StoreAsync(ApiRequest request, PolicyRecord policy)
    {
        if (BuiltinPolicies.Find(policy.Id)?.Name != policy.Name)
        {
            AclNames.RequirePolicyName(policy.Name);
        }

        if (!RuleText.TryParse(policy.Rules, out _, out string error))
        {
            throw ApiRefusedException.Failed(error);
        }

        await AclRequests.StoreAsync(log, AclContents.Hashed(policy)).ConfigureAwait(false);
        PolicyRecord stored = reader.Current.AclPolicy(policy.Id).Policy ?? throw ApiRefusedException.Failed($"cannot find policy {policy.Id}");
        return ApiResponse.Json(request, json => AclJson.WritePolicy(json, stored, withRules: true))
            .WithWarnings(RuleText.Read(policy.Rules).Problems.Select(static problem => $"{problem.Message}: it is ignored."));
    }

    private ValueTask<ApiResponse> ReadAsync(ApiRequest request, StateQuery<PolicyRecord?> query, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        query,
        static policy => policy is null,
        policy => policy is null
            ? ApiResponse.Text(404, "Requested policy does not exist: " + AclDenial.NotFound)
            : ApiResponse.Json(request, json => AclJson.WritePolicy(json, policy, withRules: true)),
        tellConsistency: false,
        cancellationToken);

    private static PolicyRecord Decode(ApiRequest request) => AclRequests.Decode(request, "Policy decoding failed", AclBody.Policy);
}
