using K8sConsul.Gossip;
using K8sConsul.Raft;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>Keeps the leave of a voter from costing the quorum.</summary>
public sealed partial class MemberReconciler
{
    /// <summary>Whether a server responds on its RPC port now.</summary>
    public Func<ServerParts, CancellationToken, Task<bool>>? RespondsAsync { get; set; }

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

    [LoggerMessage(1227, LogLevel.Warning, "removing a dead voter, so that a quorum remains after a leave: id={Id} leaving={Leaving}")]
    private partial void LogRemovingDead(string id, string leaving);
}
