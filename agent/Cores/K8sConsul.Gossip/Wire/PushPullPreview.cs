using System.Net;
using K8sConsul.MessagePack;

namespace K8sConsul.Gossip.Wire;

/// <summary>The living members in a push/pull message, read without merging them.</summary>
public sealed record PushPullPreview(bool IsJoin, IEnumerable<Member> Members)
{
    /// <summary>A push/pull without members: the peer responds with its own, and learns nothing about the sender.</summary>
    public static byte[] EmptyRequest() => new PushPullState(Join: false, [], []).Encode();

    /// <returns>Null for other messages, and for malformed ones, which the core reports.</returns>
    public static PushPullPreview? Of(ReadOnlySpan<byte> message)
    {
        if (message is not [(byte)MessageType.PushPull, .. var body])
        {
            return null;
        }

        try
        {
            PushPullState state = PushPullState.Decode(body);
            return new PushPullPreview(state.Join, state.Nodes
                .Where(static node => node is { State: NodeState.Alive or NodeState.Suspect, Addr.Length: > 0 })
                .Select(static node => new Member
                {
                    Name = node.Name,
                    Address = new MemberAddress(new IPAddress(node.Addr), node.Port),
                    Tags = GossipTags.Decode(node.Meta, out _),
                    Status = MemberStatus.Alive,
                }));
        }
        catch (Exception failure) when (failure is GossipFormatException or MsgPackFormatException)
        {
            return null;
        }
    }
}
