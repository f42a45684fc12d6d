using System.Text;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Events;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Server;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Passes what gossip learns on to whom it concerns.</summary>
/// <param name="server">Null on clients.</param>
/// <param name="silent">Null on servers.</param>
/// <param name="flood">Null where there is no WAN pool.</param>
internal sealed partial class GossipEvents(
    GossipPools gossip,
    AntiEntropy sync,
    UserEvents events,
    ConsulServer? server,
    SilentServerWatch? silent,
    FloodJoin? flood,
    ILogger logger)
{
    public Task RunAsync(CancellationToken cancellationToken) => Task.WhenAll(
        FollowAsync(gossip.Lan, cancellationToken),
        gossip.Foreign.WatchAsync(gossip.Lan, cancellationToken),
        silent?.RunAsync(cancellationToken) ?? Task.CompletedTask,
        gossip.Wan is { } wan
            ? Task.WhenAll(DrainAsync(wan, cancellationToken), gossip.Foreign.WatchAsync(wan, cancellationToken))
            : Task.CompletedTask);

    private async Task FollowAsync(GossipPool pool, CancellationToken cancellationToken)
    {
        await foreach (GossipEvent happened in pool.Events.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            switch (happened)
            {
                case MemberChanged { Kind: var kind, Member: var member }:
                    sync.SetClusterSize(pool.Members.Count);
                    if (kind == MemberEventKind.Join && ServerParts.TryParse(member, out _))
                    {
                        sync.ServerJoined();
                        flood?.ServerJoined();
                    }
                    else if (kind == MemberEventKind.Failed)
                    {
                        silent?.NoteFailed(member);
                    }
                    else if (kind == MemberEventKind.Reap)
                    {
                        server?.NoteForgotten(member);
                    }

                    break;
                case IdentityFreed:
                    sync.Resync();
                    break;
                case UserEventReceived { Name: GossipPools.NewLeaderEvent } leader:
                    string name = Encoding.UTF8.GetString(leader.Payload.AsSpan());
                    LogNewLeader(name);
                    silent?.NoteLeader(name);

                    // A leader also announces itself after it has restored a snapshot.
                    sync.Resync();
                    break;
                case UserEventReceived received when received.Name.StartsWith(UserEvent.GossipPrefix, StringComparison.Ordinal):
                    events.Receive(received);
                    break;
                default:
                    break;
            }
        }
    }

    /// <summary>Nobody acts on the WAN pool's events; they must not pile up.</summary>
    private static async Task DrainAsync(GossipPool pool, CancellationToken cancellationToken)
    {
        await foreach (GossipEvent _ in pool.Events.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            // Read and forgotten.
        }
    }

    [LoggerMessage(3008, LogLevel.Information, "New leader elected: payload={Leader}")]
    private partial void LogNewLeader(string leader);
}
