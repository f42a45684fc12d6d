using K8sConsul.Gossip;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Agent.Membership;

/// <summary>
/// Keeps the pool apart from a datacenter of HashiCorp's Consul. A merge rule comes too late for that: by then the peer has our state,
/// and passes it on to its whole pool.
/// </summary>
public sealed partial class GossipPool
{
    /// <inheritdoc cref="GossipPoolOptions.ForeignServers"/>
    public ForeignServers? ForeignServers => _options.ForeignServers;

    /// <summary>Reads the live members that any agent with our key knows, without sending ours.</summary>
    /// <returns>Null if it does not respond.</returns>
    public async Task<IEnumerable<Member>?> ReadMembersAsync(MemberAddress peer, CancellationToken cancellationToken)
    {
        try
        {
            var open = new OpenStream(default, peer, PushPullPreview.EmptyRequest(), _options.Gossip.StreamTimeout);
            return PushPullPreview.Of(_streamCodec.Open(await ExchangeAsync(open, cancellationToken), first: false))?.Members;
        }
        catch (Exception failure) when (failure is StreamException or GossipFormatException)
        {
            LogStreamFailed(failure.Message, peer);
            return null;
        }
    }

    /// <summary>Before a join, reads the peer's members without sending ours.</summary>
    private async Task ScreenJoinAsync(OpenStream open, CancellationToken cancellationToken)
    {
        if (ForeignServers is null || PushPullPreview.Of(open.Message) is not { IsJoin: true })
        {
            return;
        }

        byte[] response = await ExchangeAsync(open with { Message = PushPullPreview.EmptyRequest() }, cancellationToken);
        if (await RefusalOfAsync(_streamCodec.Open(response, first: false), cancellationToken) is { } refusal)
        {
            throw new StreamException(refusal);
        }
    }

    /// <returns>Why the sender of a message must not get our state, or null.</returns>
    private async Task<string?> RefusalOfAsync(byte[] message, CancellationToken cancellationToken)
    {
        if (ForeignServers is not { } foreign || PushPullPreview.Of(message) is not { } preview)
        {
            return null;
        }

        _options.PeerListed?.Invoke(preview.Members.Where(MayProbe));
        return await foreign.RefusePoolAsync(preview.Members.Where(MayProbe)).WaitAsync(cancellationToken);
    }

    /// <summary>The peer may still list a former server at our own address.</summary>
    private bool MayProbe(Member member) =>
        GossipSockets.Normalise(member.Address.ToEndPoint()) is var address
        && address != GossipSockets.Normalise(LocalMember.Address.ToEndPoint())
        && (_options.AllowedCidrs is not { Count: > 0 } allowed || allowed.Any(network => network.Contains(address.Ip)));
}
