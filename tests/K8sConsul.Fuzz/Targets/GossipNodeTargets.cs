using System.Net;
using K8sConsul.Gossip;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Fuzz;

/// <summary>
/// Gives the input to a new member of a pool, which must not throw. The member is a state machine without sockets: what it wants
/// to send is dropped.
/// </summary>
internal static class GossipNodeTargets
{
    private static readonly MemberAddress Peer = new(IPAddress.Loopback, 8302);

    public static void RunPacket(byte[] input)
    {
        GossipNode node = StartNode();
        node.HandlePacket(input, Peer, receivedAt: TimeSpan.Zero, now: TimeSpan.Zero);
        RunTimers(node);
    }

    public static void RunStream(byte[] input)
    {
        long? length = FrameLength(input, pieceBytes: input.Length);
        Require.That(FrameLength(input, pieceBytes: 7) == length, "the frame depends on how the bytes arrive");
        if (length is null)
        {
            return;
        }

        byte[] message;
        try
        {
            message = new StreamCodec(GossipOptions.Lan, keyring: null, _ => { }).Open(input.AsSpan(0, (int)length), first: true);
        }
        catch (GossipFormatException)
        {
            return;
        }

        _ = PushPullPreview.Of(message)?.Members.ToList();
        GossipNode node = StartNode();
        node.HandleStreamRequest(new StreamId(1, Incoming: true), Peer, message, TimeSpan.Zero);
        RunTimers(node);
    }

    public static IEnumerable<byte[]> PacketSeeds() => GossipMessageTarget.Seeds().Concat(TestData.Vectors("msgpack_tolerance.jsonl"));

    public static IEnumerable<byte[]> StreamSeeds() => GossipMessageTarget.Seeds().Where(seed => FrameLength(seed, seed.Length) is not null);

    /// <returns>Null if the frame is incomplete or is refused.</returns>
    private static long? FrameLength(byte[] input, int pieceBytes)
    {
        var framer = new StreamFramer();
        try
        {
            for (int received = 0; received < input.Length;)
            {
                received = Math.Min(received + pieceBytes, input.Length);
                if (framer.IsComplete(input.AsSpan(0, received)))
                {
                    return framer.BytesNeeded;
                }
            }

            return null;
        }
        catch (GossipFormatException)
        {
            return null;
        }
    }

    private static GossipNode StartNode()
    {
        var options = new GossipNodeOptions
        {
            // The captured traffic is addressed to this name.
            Name = "node-a",
            Advertise = new MemberAddress(IPAddress.Loopback, 8301),
            BindPort = 8301,
            IdentityTag = "id",
            Snapshot = true,
            Seed = 1,
        };
        var node = new GossipNode(options, _ => { });
        node.Start(TimeSpan.Zero, SnapshotState.Empty);
        return node;
    }

    /// <summary>The member probes and gossips with what it has learned.</summary>
    private static void RunTimers(GossipNode node)
    {
        node.TakeEffects();
        node.Advance(TimeSpan.FromSeconds(2));
        node.Members();
    }
}
