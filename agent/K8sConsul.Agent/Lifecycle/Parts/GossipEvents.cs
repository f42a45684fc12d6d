using System.Text;
using K8sConsul.Agent.Events;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Passes what gossip learns on to whom it concerns.</summary>
internal sealed partial class GossipEvents(GossipPools gossip, AntiEntropy sync, UserEvents events, GossipListeners role, ILogger logger)
{
    private readonly ItemGuard _guard = new(logger, "gossip event");

    public IEnumerable<Loop> Loops()
    {
        yield return new("LAN events", FollowAsync);
        yield return new("LAN server probes", stop => gossip.Foreign.WatchAsync(gossip.Lan, stop));
        if (gossip.Wan is { } wan)
        {
            yield return new("WAN events", stop => DrainAsync(wan, stop));
            yield return new("WAN server probes", stop => gossip.Foreign.WatchAsync(wan, stop));
        }
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        await foreach (GossipEvent happened in gossip.Lan.Events.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            _guard.Try(happened is MemberChanged changed ? changed.Member.Name : "user event", () => Handle(happened));
        }
    }

    private void Handle(GossipEvent happened)
    {
        switch (happened)
        {
            case MemberChanged { Kind: var kind, Member: var member }:
                sync.SetClusterSize(gossip.Lan.Members.Count);
                if (kind == MemberEventKind.Join && ServerParts.TryParse(member, out _))
                {
                    sync.ServerJoined();
                    role.ServerJoined();
                }
                else if (kind == MemberEventKind.Failed)
                {
                    role.MemberFailed(member);
                }
                else if (kind == MemberEventKind.Reap)
                {
                    role.MemberReaped(member);
                }

                break;
            case IdentityFreed:
                sync.Resync();
                break;
            case UserEventReceived { Name: GossipPools.NewLeaderEvent } leader:
                string name = Encoding.UTF8.GetString(leader.Payload.AsSpan());
                LogNewLeader(name);
                role.LeaderElected(name);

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
