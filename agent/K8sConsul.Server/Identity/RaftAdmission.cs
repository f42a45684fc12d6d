using Grpc.Core;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Identity;

/// <summary>Applies the <see cref="PeerGate"/> to the messages that arrive at the RPC port, and explains a refusal to both sides.</summary>
public sealed partial class RaftAdmission(
    RaftHost raft, GossipServerDirectory directory, PeerQuery ask, TimeProvider time, ILogger<RaftAdmission> logger)
{
    /// <summary>A refused sender of any release opens its next stream at once. This delay limits what it costs.</summary>
    private static readonly TimeSpan _refusalDelay = TimeSpan.FromSeconds(1);

    private readonly RateLimiter _log = new(time);

    /// <exception cref="RpcException">Raft must not see the message, and its stream must end.</exception>
    public ValueTask RequireAsync(RaftMessage message, SenderHistory sender, CancellationToken cancellationToken)
    {
        Admission admission = MayBeStray(message.From, sender) ? Admission.UnknownSender : raft.History.Admit(message, sender);
        return admission == Admission.Admitted ? ValueTask.CompletedTask : ReconsiderAsync(admission, message, sender, cancellationToken);
    }

    /// <summary>
    /// Ends a stream that is meant for the server that had this address. A sender of a release before 2.2 looks up that server's new
    /// address only when the stream breaks.
    /// </summary>
    /// <exception cref="RpcException">The message is for another server.</exception>
    public async ValueTask RequireRecipientAsync(RaftMessage message, CancellationToken cancellationToken)
    {
        if (message.To != raft.History.Self)
        {
            await Task.Delay(_refusalDelay, time, cancellationToken).ConfigureAwait(false);
            throw new RpcException(new Status(StatusCode.NotFound, $"this address belongs to server {raft.History.Self}"));
        }
    }

    private async ValueTask ReconsiderAsync(
        Admission admission, RaftMessage message, SenderHistory sender, CancellationToken cancellationToken)
    {
        if (admission == Admission.UnknownSender && await IsVouchedForAsync(message.From, cancellationToken).ConfigureAwait(false))
        {
            raft.History.NoteMember(message.From);
            admission = raft.History.Admit(message, sender);
            if (admission == Admission.Admitted)
            {
                return;
            }
        }

        string reason = Explain(admission, sender);
        if (_log.TryTake(InternalService.RefusalLinesPerSecond, InternalService.RefusalLinesBurst))
        {
            string peer = message.From.ToString();
            LogRefused(directory.FindById(peer)?.Name ?? string.Empty, peer, reason);
        }

        await Task.Delay(_refusalDelay, time, cancellationToken).ConfigureAwait(false);
        throw new RpcException(new Status(InternalService.OtherHistory, reason));
    }

    /// <summary>A stray leader of a release before 2.2 adds every server in the pool, and may be the first to reach a new one.</summary>
    private bool MayBeStray(ServerId sender, SenderHistory history) =>
        history.Cluster is null && raft.History.IsJoining && !raft.History.IsOrWasMember(sender) && ServersToJoin().Count > 0;

    /// <summary>The servers of the cluster that an empty server should join; none unless that cluster has an ID.</summary>
    private List<ServerParts> ServersToJoin() =>
        [.. ClusterRanking.Preferred(OtherLiveServers()).Where(static server => ClusterId.Parse(server.Cluster) is not null)];

    private List<ServerParts> OtherLiveServers() =>
        [.. directory.Members.Where(server => server.Status == MemberStatus.Alive && new ServerId(server.Id) != raft.History.Self)];

    /// <summary>
    /// A server that was added while this one was away is in the configuration of the members that this one knows. One of them is not
    /// enough against the others, because a stray leader may have filled the log of a new or wiped member.
    /// </summary>
    private async Task<bool> IsVouchedForAsync(ServerId sender, CancellationToken cancellationToken)
    {
        // A leader has the newest configuration itself.
        if (raft.View.IsLeader)
        {
            return false;
        }

        List<ServerParts> members = OtherLiveServers().FindAll(server => raft.History.IsOrWasMember(new ServerId(server.Id)));
        if (members.Count == 0 && raft.History.IsJoining)
        {
            // This server knows no leader yet, or has lost the only one that it knew.
            members = ServersToJoin();
            if (members.Count == 0)
            {
                return true;
            }
        }

        bool?[] responses = await Task.WhenAll(members.Select(member => VouchesAsync(member, sender, cancellationToken)))
            .ConfigureAwait(false);
        return responses.Count(static vouches => vouches == true) > responses.Count(static vouches => vouches == false);
    }

    /// <returns>Null if the member does not respond, or has an empty log.</returns>
    private async Task<bool?> VouchesAsync(ServerParts member, ServerId sender, CancellationToken cancellationToken)
    {
        PeersReply peers;
        try
        {
            peers = await ask(member, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException failure)
        {
            LogNoResponse(member.Name, failure.Status.Detail);
            return null;
        }

        if (peers.Addresses.Count == 0)
        {
            return null;
        }

        if (peers.Ids.Count > 0)
        {
            return peers.Ids.Contains(sender.ToString());
        }

        // A release before 2.2 names only addresses, and a stranger may have taken over the address of a member that we know.
        return directory.FindById(sender.ToString()) is { RpcAddress: var address }
            && peers.Addresses.Contains(address)
            && !raft.Configuration.Servers.Any(server => string.Equals(server.Address, address, StringComparison.Ordinal));
    }

    private string Explain(Admission admission, SenderHistory sender)
    {
        SenderHistory own = raft.History.Describe();
        return admission switch
        {
            Admission.OtherCluster =>
                $"the sender belongs to cluster {sender.Cluster}, and the receiver to cluster {own.Cluster}. {StrangerAdvice.TwoClusters}",
            Admission.UnknownSender => $"the sender is not a member of the receiver's cluster. {StrangerAdvice.TwoClusters}",
            Admission.OtherRecoveryPoint =>
                $"the survivors of the recovery have different logs. The sender's ended at {Describe(sender.LogStart)}, and the receiver's "
                + $"at {Describe(own.LogStart)}. {StrangerAdvice.DifferentSurvivors}",
            _ => throw new System.Diagnostics.UnreachableException(),
        };

        static string Describe(EntryId entry) => $"index {entry.Index} in term {entry.Term}";
    }

    [LoggerMessage(
        LogEvents.RaftMessagesRefused, LogLevel.Error, "refusing the Raft messages of a server: server={Server} id={Id} error=\"{Error}\"")]
    private partial void LogRefused(string server, string id, string error);

    [LoggerMessage(1402, LogLevel.Debug, "cannot ask a member about an unknown server: server={Server} error={Error}")]
    private partial void LogNoResponse(string server, string error);
}
