using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Reading;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Replication;

/// <summary>The primary's side of <see cref="AclReplicator"/>: hands out its records, page by page.</summary>
public sealed class AclReplicaEndpoints(StateReader reader)
{
    /// <summary>Followed by the name of a kind. The HTTP port does not serve it.</summary>
    public const string Path = "/v1/internal/acl/replica/";

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ReplicatedKind kind = ReplicatedKind.Find(request.Argument) ?? throw ApiRefusedException.BadRequest("Bad request: no such records are copied");
        if (kind == ReplicatedKind.Tokens)
        {
            // They come with their secrets.
            AclDenial.Demand(request.Authorizer, AclAccess.Write, AclResource.Acl);
        }

        string after = request.Query["after"];
        FormatVersion format = FormatVersions.Negotiate(request.Query[FormatVersions.Parameter]);
        return reader.ReadAsync(
            request,
            (state, watches) => kind.All(state.Whole, watches),
            (IEnumerable<AclRecord> records) =>
                ApiResponse.Bytes(200, "application/octet-stream", ReplicaPage.Write(kind, records.Select(ForSecondary), after)),
            tellConsistency: false,
            cancellationToken);

        // A secondary of an earlier release would stop replicating at an offset, and any other one would raise its format version.
        AclRecord ForSecondary(AclRecord record) => record is TokenRecord token ? token.WithOffsetFor(format) : record;
    }
}
