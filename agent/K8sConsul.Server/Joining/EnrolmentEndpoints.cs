using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Clustering.Members;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Modules;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Joining;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Joining;

/// <summary>The leader's part in adding a machine and in removing one.</summary>
internal sealed class EnrolmentEndpoints(ServerContext server, ClusterParts cluster)
{
    private const string DnsPolicy = "builtin/dns";

    /// <summary>POST: responds with the secret of the machine's ACL token, or with 403 and the reason.</summary>
    public async ValueTask<ApiResponse> EnrolAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        EnrolBody body = JoinJson.Decode(request, JoinJson.Default.EnrolBody);

        // A refusal is final, and a new leader may not have applied the token yet.
        await cluster.Gate.BecomeFreshAsync(cancellationToken).ConfigureAwait(false);
        var application = new JoinApplication
        {
            JoinTokenId = body.JoinTokenId,
            SecretHash = JoinToken.Hash(body.Secret),
            Role = body.Role,
            Node = body.Node,
            AttemptHash = JoinToken.Hash(Encoding.UTF8.GetBytes(body.Attempt)),
            OwnerAccessorId = FindOwnerToken(body)?.AccessorId ?? string.Empty,
            Time = server.Time.GetUtcNow(),
        };

        // Asking first keeps the requests of strangers out of the log.
        JoinVerdict verdict = server.Store.Current.JudgeJoin(application);
        string? refused = verdict.Reason;
        if (verdict.Outcome is JoinOutcome.Enrolled or JoinOutcome.Renewed)
        {
            var command = new EnrolCommand(application, AgentTokenOf(application));
            refused = (await server.Log.ApplyAsync(command).ConfigureAwait(false)).Result.Refused;
        }

        if (refused is not null)
        {
            return ApiResponse.Text(403, refused);
        }

        // Another machine may have replaced this one already, and its token must not be sent.
        StateSnapshot state = server.Store.Current;
        return state.Enrolment(body.Node) is { } enrolment
            && enrolment.AttemptHash == application.AttemptHash
            && state.AclToken(enrolment.AccessorId).Token is { } token
            ? ApiResponse.Text(200, token.SecretId).WithToken(TokenAuthorizers.IdentityOf(token))
            : ApiResponse.Text(403, "the node was removed or replaced while it joined");
    }

    /// <summary>DELETE: ends a node's enrolment and its ACL token. The caller then forces it to leave.</summary>
    public async ValueTask<ApiResponse> RemoveAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // The force-leave needs this, and a removal should not stop halfway.
        request.Authorizer.Demand(AclAccess.Write, AclResource.Operator);
        string asked = request.RequireArgument("Missing node name");
        await cluster.Gate.BecomeFreshAsync(cancellationToken).ConfigureAwait(false);
        StateSnapshot state = server.Store.Current;
        MemberList members = cluster.Gossip.Lan();
        NodeRecord? node = state.Node(asked);
        EnrolmentRecord? enrolment = state.Enrolment(asked);
        string name = node?.Node ?? enrolment?.Node ?? asked;
        Member? member = members.Find(name);
        if (node is null && enrolment is null && member is null)
        {
            return ApiResponse.Text(400, $"The cluster has no node {GoText.Quote(asked)}");
        }

        var view = new ReconcileView(members, state, cluster.Raft.View.Configuration);
        if (RemovalRule.FindObstacle(name, view) is { } obstacle)
        {
            return ApiResponse.Text(409, $"{name} cannot be removed: {obstacle}");
        }

        // A mistyped name must not take the token of a machine that works.
        bool isAlive = member is { Status: MemberStatus.Alive };
        if (isAlive && !request.Query.Has(JoinPaths.Force))
        {
            return ApiResponse.Text(JoinPaths.StillAliveStatus, $"{name} is alive");
        }

        var removal = new NodeRemoval(
            name,
            WasEnrolled: enrolment is not null,
            IsMember: node is not null || member is { Status: not MemberStatus.Left },
            isAlive,
            IsServer: RemovalRule.FindPeer(name, view) is not null || (member is not null && ServerParts.TryParse(member, out _)),
            OtherTokens: [.. NodeTokens.OutsideEnrolment(state, name, server.Options.Datacenter)])
        {
            UsableJoinToken = FindUsableJoinToken(state, enrolment),
        };
        if (enrolment is not null)
        {
            await server.Log.ApplyAsync(new JoinDeleteCommand(TokenIds: [], [name], UnchangedSince: 0)).ConfigureAwait(false);
        }

        return GeneratedJson.Respond(request, removal, JoinJson.Default.NodeRemoval);
    }

    private string? FindUsableJoinToken(StateSnapshot state, EnrolmentRecord? enrolment) =>
        enrolment is not null
        && state.JoinToken(enrolment.JoinTokenId) is { IsSpent: false } token
        && !token.IsExpiredAt(server.Time.GetUtcNow())
            ? token.Id
            : null;

    private TokenRecord? FindOwnerToken(EnrolBody body) =>
        body.FormerAgentToken is { Length: > 0 } secret
        && cluster.Authorizers.FindToken(server.Store.Current, secret) is { } token
        && token.AccessorId != TokenRecord.AnonymousAccessor
        && NodeTokens.IsFor(token, body.Node, server.Options.Datacenter)
            ? token
            : null;

    /// <summary>The template has the rules of a node identity, and also takes the dots and capitals of host names.</summary>
    private TokenRecord AgentTokenOf(JoinApplication application) => AclContents.Hashed(new TokenRecord
    {
        AccessorId = Uuid.Create(),
        SecretId = Uuid.Create(),
        Description = NodeTokens.DescriptionOf(application.Node),
        Local = true,
        TemplatedPolicies = [new(DnsPolicy, Variable: string.Empty, []), new(PolicyTemplate.Node, application.Node, [])],
        CreateTime = application.Time,
    });
}
