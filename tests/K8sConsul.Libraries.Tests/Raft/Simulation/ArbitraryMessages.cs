using System.Buffers;
using static K8sConsul.Raft.Tests.Simulation.Lone;

namespace K8sConsul.Raft.Tests.Simulation;

/// <summary>Any message that the codec accepts. Most numbers are near the receiver's own, and some are extreme.</summary>
internal sealed class ArbitraryMessages(RaftRandom random, RaftNode receiver)
{
    private static readonly ServerId[] _senders = [A, A, A, A, A, B, B, C, new("stranger"), Self];
    private static readonly ulong[] _extremes = [0, 1, uint.MaxValue, 1UL << 62, long.MaxValue, ulong.MaxValue - 1, ulong.MaxValue];

    private InstallSnapshot? _lastChunk;

    public RaftMessage Next()
    {
        while (true)
        {
            ArrayBufferWriter<byte> wire = new();
            RaftMessageCodec.Encode(Draw(), wire);
            if (RaftMessageCodec.TryDecode(wire.WrittenMemory, out RaftMessage? message, out _))
            {
                return message;
            }
        }
    }

    private RaftMessage Draw()
    {
        ServerId from = _senders[random.Next(_senders.Length)];
        Term term = random.Next(4) == 0 ? new Term(Near(receiver.Term.Value)) : receiver.Term;
        return random.Next(16) switch
        {
            0 => new AppendEntriesReply(from, Self, term, IsSuccess: true, Index(), EntryOf(term)),
            1 => new AppendEntriesReply(from, Self, term, IsSuccess: false, Index(), Flip() ? default : EntryOf(term)),
            2 => new CommitNotice(from, Self, term, EntryOf(term)),
            3 => new Heartbeat(from, Self, term, Index(), Near(0), (long)Near(0)) { LeaderCommit = Flip() ? Index() : null },
            4 => new HeartbeatReply(from, Self, term, Near(0), (long)Near(10)),
            5 => new RequestVote(from, Self, term, EntryOf(term), Flip(), Flip()),
            6 or 7 => new VoteReply(from, Self, term, Flip(), IsGranted: random.Next(4) > 0),
            8 or 9 => Chunk(from, term),
            10 => new InstallSnapshotReply(from, Self, term, EntryOf(term), (long)Near(50), Flip()),
            11 => new TimeoutNow(from, Self, term),
            12 => new ReadIndexRequest(from, Self, term, Near(0), Flip() ? ReadMode.Lease : ReadMode.Quorum),
            13 => new ReadIndexReply(from, Self, term, Near(0), Index(), Flip()),
            _ => Append(from, term),
        };
    }

    private AppendEntries Append(ServerId from, Term term)
    {
        EntryId previous = EntryOf(term);
        var entries = new RaftEntry[random.Next(4)];
        for (int i = 0; i < entries.Length; i++)
        {
            Term entryTerm = i == 0 && Flip() ? previous.Term : term;
            LogIndex index = new(unchecked(previous.Index.Value + 1 + (ulong)i));
            entries[i] = random.Next(12) switch
            {
                0 => new RaftEntry(entryTerm, index, EntryType.Configuration, new[] { (byte)random.Next(256) }),
                1 or 2 => new RaftEntry(entryTerm, index, EntryType.Configuration, Configuration().Encode()),
                _ => new RaftEntry(entryTerm, index, EntryType.Command, new[] { (byte)random.Next(256) }),
            };
        }

        return new AppendEntries(from, Self, term, previous, Index(), entries);
    }

    /// <summary>The data is what <see cref="SimulatedMachine"/> can load, because the host checks it and the core does not.</summary>
    private InstallSnapshot Chunk(ServerId from, Term term)
    {
        byte[] data = new SimulatedMachine().Save();
        SnapshotMeta snapshot = _lastChunk is not null && Flip()
            ? _lastChunk.Snapshot
            : new SnapshotMeta(EntryOf(term), Configuration(), Flip() ? new LogIndex(1) : Index(), data.Length, Crc32C: 0);
        BitConverter.TryWriteBytes(data, snapshot.Last.Index.Value);
        int start = Flip() ? 0 : 50;
        int end = Flip() ? 50 : data.Length;
        _lastChunk = new InstallSnapshot(from, Self, term, snapshot, start, data.AsMemory(start..end));
        return _lastChunk;
    }

    private RaftConfiguration Configuration() => Cluster(voters: random.Next(5), nonvoters: random.Next(2));

    private EntryId EntryOf(Term term) => random.Next(4) switch
    {
        0 => receiver.LastEntry,
        1 => new EntryId(term, Index()),
        2 => new EntryId(receiver.LastEntry.Term, Index()),
        _ => new EntryId(new Term(Near(receiver.LastEntry.Term.Value)), Index()),
    };

    private LogIndex Index() => new(Near(Flip() ? receiver.LastEntry.Index.Value : receiver.CommitIndex.Value));

    private ulong Near(ulong value) =>
        random.Next(10) == 0 ? _extremes[random.Next(_extremes.Length)] : Math.Max(value + (ulong)random.Next(7), 3) - 3;

    private bool Flip() => random.Next(2) == 0;
}
