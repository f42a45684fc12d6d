using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/role…</c></summary>
public sealed class RoleEndpoints(StateReader reader, ICommandLog log)
{
    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string policy = request.Query["policy"];
        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, RadixRange<RoleRecord> roles) = state.Whole.AclRoles(watches);
                return (index, roles.Where(role => Has(role.Policies, policy)).Select(role => AclNames.Present(state.Whole, role)).ToList());
            },
            roles => ApiResponse.Json(request, json => RecordJson.WriteList(json, roles, AclJson.WriteRole)),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "role");
        return ReadAsync(request, (state, watches) => state.Whole.AclRole(id, watches), cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadByNameAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.Argument.Length > 0 ? request.Argument : throw ApiRefusedException.BadRequest("Bad request: Missing role Name");
        return ReadAsync(request, (state, watches) => state.Whole.AclRoleByName(name, watches), cancellationToken);
    }

    internal ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        RoleRecord role = Decode(request);
        return role.Id.Length > 0
            ? throw ApiRefusedException.BadRequest("Bad request: Cannot specify the ID when creating a new role")
            : StoreAsync(request, role with { Id = Uuid.Create() });
    }

    internal ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "role");
        RoleRecord role = Decode(request);
        if (role.Id.Length > 0 && !string.Equals(role.Id, id, StringComparison.OrdinalIgnoreCase))
        {
            throw ApiRefusedException.BadRequest("Bad request: Role ID in URL and payload do not match");
        }

        RoleRecord present = reader.Current.AclRole(id).Role ?? throw ApiRefusedException.Failed($"cannot find role {id}");
        return StoreAsync(request, role with { Id = present.Id });
    }

    internal async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "role");
        return await AclRequests.DeleteAsync(log, request, CommandType.AclRoleDelete, id, reader.Current).ConfigureAwait(false);
    }

    /// <param name="links">The links of a role or token.</param>
    /// <param name="id">The ID to look for; an empty ID always matches.</param>
    internal static bool Has(IReadOnlyList<AclLink> links, string id) =>
        id.Length == 0 || links.Any(link => string.Equals(link.Id, id, StringComparison.OrdinalIgnoreCase));

    private async ValueTask<ApiResponse> StoreAsync(ApiRequest request, RoleRecord role)
    {
        AclNames.RequireRoleName(role.Name);
        await AclRequests.StoreAsync(log, AclContents.Hashed(AclNames.Resolve(reader.Current, role, "role"))).ConfigureAwait(false);
        StateSnapshot state = reader.Current;
        RoleRecord stored = state.AclRole(role.Id).Role ?? throw ApiRefusedException.Failed($"cannot find role {role.Id}");
        return ApiResponse.Json(request, json => AclJson.WriteRole(json, AclNames.Present(state, stored)));
    }

    private ValueTask<ApiResponse> ReadAsync(ApiRequest request, StateQuery<RoleRecord?> query, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        (state, watches) =>
        {
            (ulong index, RoleRecord? role) = query(state, watches);
            return (index, role is null ? null : AclNames.Present(state.Whole, role));
        },
        static role => role is null,
        role => role is null ? ApiResponse.EmptyWithStatus(404).WithoutMeta() : ApiResponse.Json(request, json => AclJson.WriteRole(json, role)),
        tellConsistency: false,
        cancellationToken);

    private static RoleRecord Decode(ApiRequest request) => AclRequests.Decode(request, "Role decoding failed", AclBody.Role);
}
