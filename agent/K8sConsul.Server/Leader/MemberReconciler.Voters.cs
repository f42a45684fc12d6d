using K8sConsul.Gossip;
using K8sConsul.Raft;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>The changes of the Raft configuration that would otherwise cost a vote or the quorum as a side effect.</summary>
public sealed partial class MemberReconciler
{
    private static readonly TimeSpan _contestedAddressPause = TimeSpan.FromSeconds(5);

    /// <summary>Whether a server responds on its RPC port now.</summary>
    public Func<ServerParts, CancellationToken, Task<bool>>? RespondsAsync { get; set; }

    /// <summary>
    /// Gives a server the former address of a voter, as when two pods restart. That voter has only moved or stopped, so it keeps its vote.
    /// No two servers may have one address, so it has port 0 until gossip knows where it is.
    /// </summary>
    private async Task TakeAddressAsync(ServerParts server, RaftServer former, CancellationToken cancellationToken)
    {
        ServerParts? moved = FindAliveServer(former.Id);
        if (moved is not null && !HasMoved(former))
        {
            // Gossip has yet to find out which of the two is there.
            ReconcileAgainAfter(_contestedAddressPause);
            return;
        }

        LogAddressPassed(former.Id.ToString(), former.Address, server.Name);
        await SetAddressAsync(former.Id, server.RpcAddress with { Port = 0 }, cancellationToken).ConfigureAwait(false);
        await SetAddressAsync(new ServerId(server.Id), server.RpcAddress, cancellationToken).ConfigureAwait(false);
        if (moved is not null)
        {
            await JoinAsync(moved, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A voter keeps its vote, and an unknown server is added without one.</summary>
    private Task SetAddressAsync(ServerId id, MemberAddress address, CancellationToken cancellationToken) =>
        raft.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.AddNonvoter, id, address.ToString()), cancellationToken);

    /// <summary>
    /// Autopilot keeps a dead voter of three. If another voter leaves, the third and the dead one could never commit again, so the dead one
    /// is removed first. That needs the vote of the leaving server, which keeps responding for some seconds.
    /// </summary>
    private async Task RemoveDeadVotersBeforeAsync(Member leaving, CancellationToken cancellationToken)
    {
        if (RespondsAsync is null
            || store.Current.Autopilot is not { CleanupDeadServers: true, MinQuorum: 0 }
            || !ServerParts.TryParse(leaving, out ServerParts server)
            || !raft.Configuration.IsVoter(new ServerId(server.Id)))
        {
            return;
        }

        List<RaftServer> staying = [.. raft.Configuration.Servers.Where(peer => peer.IsVoter && peer.Id != new ServerId(server.Id))];
        List<RaftServer> dead = staying.FindAll(peer => IsDead(peer.Id));
        bool keepsQuorum = 2 * dead.Count < staying.Count;
        if (keepsQuorum || !await RespondsAsync(server, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        foreach (RaftServer peer in dead)
        {
            LogRemovingDead(peer.Id.ToString(), leaving.Name);
            await raft.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, peer.Id), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Whether gossip has declared the server failed, or does not know it.</summary>
    private bool IsDead(ServerId id) => ServersWithId(id).All(static server => server.Status == MemberStatus.Failed);

    private bool HasMoved(RaftServer peer) =>
        FindAliveServer(peer.Id) is { } server && !string.Equals(server.RpcAddress.ToString(), peer.Address, StringComparison.Ordinal);

    private ServerParts? FindAliveServer(ServerId id) =>
        ServersWithId(id).FirstOrDefault(static server => server.Status == MemberStatus.Alive);

    private IEnumerable<ServerParts> ServersWithId(ServerId id)
    {
        foreach (Member member in members().All)
        {
            if (ServerParts.TryParse(member, out ServerParts server) && string.Equals(server.Id, id.Value, StringComparison.Ordinal))
            {
                yield return server;
            }
        }
    }

    [LoggerMessage(1226, LogLevel.Information, "a server has taken the address of a voter: id={Id} address={Address} server={Server}")]
    private partial void LogAddressPassed(string id, string address, string server);

    [LoggerMessage(1227, LogLevel.Warning, "removing a dead voter, so that a quorum remains after a leave: id={Id} leaving={Leaving}")]
    private partial void LogRemovingDead(string id, string leaving);
}
