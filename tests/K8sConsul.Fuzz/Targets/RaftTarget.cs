using System.Buffers;
using System.Buffers.Binary;
using K8sConsul.Raft;
using K8sConsul.Raft.Tests.Simulation;

namespace K8sConsul.Fuzz;

/// <summary>
/// Steps a <see cref="RaftNode"/> with messages from the wire. The first byte selects its role. Each step then has a byte for the host's
/// own work, a byte for the length of a message, and the message.
/// </summary>
internal static class RaftTarget
{
    private const int Roles = 6;
    private const int StepsPerSeed = 8;
    private const int SeedsPerRole = 8;

    private static readonly RaftOptions _options = Lone.Options with { TrailingEntries = 1, SnapshotChunkBytes = 50, CacheEntries = 2 };

    public static void Run(byte[] input)
    {
        if (input.Length == 0)
        {
            return;
        }

        SimulatedPeer peer = Start(input[0] % Roles);
        Dictionary<LogIndex, (Term, string)> committed = [];
        ReadOnlyMemory<byte> rest = input.AsMemory(1);
        while (rest.Span is [var work, var length, ..] && length <= rest.Length - 2)
        {
            ReadOnlyMemory<byte> wire = rest.Slice(2, length);
            rest = rest[(2 + length)..];
            if (RaftMessageCodec.TryDecode(wire, out RaftMessage? message, out _))
            {
                Require.That(Encode(message).AsSpan().SequenceEqual(wire.Span), "a message has two encodings");
                Step(peer.Node!, message);
            }

            Work(peer, work);
            RequireCommittedEntriesStay(peer, committed);
        }
    }

    public static IEnumerable<byte[]> Seeds()
    {
        for (int seed = 0; seed < Roles * SeedsPerRole; seed++)
        {
            SimulatedPeer peer = Start(seed % Roles);
            var random = new RaftRandom((ulong)seed + 1);
            var messages = new ArbitraryMessages(random, peer.Node!);
            List<byte> input = [(byte)(seed % Roles)];
            for (int step = 0; step < StepsPerSeed; step++)
            {
                RaftMessage message = messages.Next();
                if (Encode(message) is { Length: <= byte.MaxValue } wire)
                {
                    byte work = (byte)random.Next(256);
                    input.AddRange([work, (byte)wire.Length, .. wire]);
                    Step(peer.Node!, message);
                    Work(peer, work);
                }
            }

            yield return [.. input];
        }
    }

    private static void Step(RaftNode node, RaftMessage message)
    {
        if (message is InstallSnapshot chunk && !IsLoadable(chunk))
        {
            return;
        }

        RaftStats before = node.Stats();
        PeerStatus[] peersBefore = [.. node.Peers()];
        if (node.Step(message) is not null)
        {
            bool isUnchanged = before.Equals(node.Stats()) && node.Peers().SequenceEqual(peersBefore) && !node.TryTakeReady(out _);
            Require.That(isUnchanged, "a rejected message changed the peer");
        }

        Require.That(node.Term >= before.Term && node.CommitIndex >= before.CommitIndex, "the term or the commit index decreased");
    }

    /// <summary>The real host decodes a snapshot before it reports the last chunk as written. The simulated host does not.</summary>
    private static bool IsLoadable(InstallSnapshot chunk)
    {
        byte[] data = new SimulatedMachine().Save();
        BinaryPrimitives.WriteUInt64LittleEndian(data, chunk.Snapshot.Last.Index.Value);
        return chunk.Snapshot.SizeBytes == data.Length
            && chunk.Offset >= 0
            && chunk.Offset <= data.Length
            && data.AsSpan((int)chunk.Offset).StartsWith(chunk.Data.Span);
    }

    /// <summary>With an odd number the host does nothing, so that the next message arrives before the disk has finished.</summary>
    private static void Work(SimulatedPeer peer, byte work)
    {
        if (work % 2 == 0)
        {
            peer.Settle();
            switch (work / 2 % 6)
            {
                case 0:
                    peer.TakeSnapshot();
                    break;
                case 1:
                    peer.Node!.Propose(new[] { work });
                    break;
                case 2:
                    peer.Node!.RequestReadIndex(context: work);
                    break;
                default:
                    for (int tick = 0; tick <= work / 16; tick++)
                    {
                        peer.Node!.Tick();
                    }

                    break;
            }
        }

        peer.TakeReadys();
        peer.Outbox.Clear();
    }

    private static void RequireCommittedEntriesStay(SimulatedPeer peer, Dictionary<LogIndex, (Term, string)> committed)
    {
        // Until then the disk may have entries that the peer has already replaced.
        if (peer.Disk.PendingCount > 0)
        {
            return;
        }

        foreach (RaftEntry entry in peer.Disk.Entries.Where(entry => entry.Index <= peer.Node!.CommitIndex).TakeLast(8))
        {
            (Term, string) content = (entry.Term, Convert.ToHexString(entry.Data.Span));
            Require.That(committed.TryAdd(entry.Index, content) || committed[entry.Index] == content, "a committed entry was replaced");
        }
    }

    private static SimulatedPeer Start(int role)
    {
        if (role == 0)
        {
            var empty = new SimulatedPeer(Lone.Self, _options);
            empty.Start(seed: 1);
            return empty;
        }

        var node = new Lone(options: _options);
        node.Step(node.Append(term: 3, Lone.Id(1, 1), commit: 3, Lone.Entry(2, 2), Lone.Entry(2, 3), Lone.Entry(3, 4), Lone.Entry(3, 5)));
        switch (role)
        {
            case 2:
                node.TimeOut();
                break;
            case 3:
                node.Campaign();
                break;
            case 4:
                node.Lead();
                break;
            case 5:
                node.LeadAndCommit();
                break;
        }

        return node.Peer;
    }

    private static byte[] Encode(RaftMessage message)
    {
        var wire = new ArrayBufferWriter<byte>();
        RaftMessageCodec.Encode(message, wire);
        return wire.WrittenSpan.ToArray();
    }
}
