using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>A server that stops at an entry names it, also without any memory.</summary>
public sealed class StoppedEntryTests
{
    [Fact]
    public async Task An_entry_that_cannot_be_decoded_is_named()
    {
        var logger = new CollectingLogger<RaftHost>();
        await using var peer = new TestPeer("s1", new TestNetwork(), logger: logger);
        ulong next = await StartAsync(peer) + 1;

        await Assert.ThrowsAsync<ConsensusException>(peer.Host.ApplyAsync(TestPeer.Put("k"), [8, 0xc1, 0]).AsTask().InTimeAsync);
        await Assert.ThrowsAnyAsync<Exception>(peer.Host.Completed.InTimeAsync);

        string line = Assert.Single(logger.Lines, static line => line.Contains("stops at a log entry", StringComparison.Ordinal));
        Assert.Contains($"index={next} term={peer.Host.View.Term} kind=Txn bytes=3. ", line, StringComparison.Ordinal);
        Assert.Contains($"consul operator raft show-entry -index={next}", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_exit_for_a_lack_of_memory_gets_the_entry()
    {
        var reported = new TaskCompletionSource<StoppedEntry?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestPeer peer =
            await TestPeer.AloneAsync(configure: options => options with { OnOutOfMemory = entry => reported.TrySetResult(entry) });
        SessionCommand destroy = await TestPeer.LockAsync(peer.Host);

        // No array can be so long, so the runtime throws its own exception.
        peer.Host.OnLockDelay = static _ => GC.KeepAlive(new byte[int.MaxValue]);

        await Assert.ThrowsAsync<ConsensusException>(peer.Host.ApplyAsync(destroy).AsTask().InTimeAsync);

        Assert.Equal(destroy.Encode(), (await reported.Task.InTimeAsync())!.Value.Entry.Data.ToArray());
    }

    [Fact]
    public void The_longest_text_fits_and_is_written_without_allocating()
    {
        byte[] data = new KvRetentionCommand(new KvRetentionRecord { Prefix = "app/" }, IsDeletion: true).Encode();
        var entry = new RaftEntry(new Term(ulong.MaxValue), new LogIndex(ulong.MaxValue), EntryType.Command, data);
        var stopped = new StoppedEntry(entry, entry.Index.Previous);
        byte[] text = new byte[StoppedEntry.TextBytesMax];
        Assert.Matches(@"kind=KvRetention bytes=\d+\. The cause may be any entry from index \d+ on", stopped.ToString());

        Assert.Equal(0, Allocations.Of(() => stopped.Write(text)));
    }

    /// <returns>The index of a first write.</returns>
    private static async Task<ulong> StartAsync(TestPeer peer)
    {
        peer.Host.Start();
        await peer.Host.BootstrapAsync(new RaftConfiguration([peer.Server]));
        await Eventually.TrueAsync(() => peer.Host.HoldsLease(out _), "the only server leads");
        return (await peer.Host.ApplyAsync(TestPeer.Put("before"))).Index;
    }
}
