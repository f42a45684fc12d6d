using K8sConsul.Raft;
using K8sConsul.Storage.Tests.Simulation;

namespace K8sConsul.Storage.Tests;

/// <summary>Group flush, failing disks and full disks.</summary>
public sealed class WalFlushTests
{
    private const string Directory = "/wal";

    private static readonly TimeSpan s_timeout = Eventually.Timeout;

    private readonly SimulatedFileSystem _files = new();

    public WalFlushTests() => _files.CreateDirectory(Directory);

    [Fact]
    public async Task Writes_that_wait_for_a_flush_share_the_next_one()
    {
        await using WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 1 << 20 });
        using SemaphoreSlim entered = new(0);
        using SemaphoreSlim allowed = new(0);
        _files.OnFlush = _ =>
        {
            entered.Release();
            Assert.True(allowed.Wait(s_timeout), "the flush was never allowed");
        };
        Task first = log.AppendAsync(Write(1));
        Assert.True(await entered.WaitAsync(s_timeout), "the first write was not flushed");
        List<Task> others = [];
        for (ulong i = 2; i <= 101; i++)
        {
            others.Add(log.AppendAsync(Write(i)));
        }

        Task empty = log.AppendAsync(default);
        Assert.False(first.IsCompleted || empty.IsCompleted, "completed before the flush was");
        Assert.Equal(0UL, log.Last.Index.Value);
        allowed.Release(2);
        await Task.WhenAll([first, .. others, empty]).WaitAsync(s_timeout);
        Assert.Equal(2, log.FlushCount);
        Assert.Equal(101UL, log.Last.Index.Value);
        _files.OnFlush = static _ => { };
    }

    [Fact]
    public async Task Readers_see_only_what_is_durable_while_a_writer_runs()
    {
        await using WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 16384 });
        using CancellationTokenSource stop = new();
        Task reader = Task.Run(() =>
        {
            List<RaftEntry> entries = [];
            long rounds = 0;
            while (!stop.IsCancellationRequested || rounds == 0)
            {
                EntryId last = log.Last;
                if (last.Index.Value == 0)
                {
                    continue;
                }

                entries.Clear();
                log.Read(LogIndex.Max(new LogIndex(1), new LogIndex(last.Index.Value - Math.Min(last.Index.Value - 1, 20))), last.Index, long.MaxValue, entries);
                Assert.All(entries, entry => Assert.Equal(Data(entry.Index.Value), entry.Data.ToArray()));
                rounds++;
            }
        });
        List<Task> writes = [];
        for (ulong i = 1; i <= 500; i++)
        {
            writes.Add(log.AppendAsync(Write(i)));
            if (i % 50 == 0)
            {
                await writes[^1].WaitAsync(s_timeout);
            }
        }

        await Task.WhenAll(writes).WaitAsync(s_timeout);
        await stop.CancelAsync();
        await reader.WaitAsync(s_timeout);
        Assert.True(log.FlushCount < 501);
    }

    [Fact]
    public async Task A_failed_flush_poisons_the_log_for_ever()
    {
        WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 65536, PreparesAhead = false });
        await log.AppendAsync(Write(1));
        _files.FailFlushOf = ".wal";
        StorageException problem = await Assert.ThrowsAsync<StorageException>(() => log.AppendAsync(Write(2)));
        Assert.Equal("flush", problem.Operation);
        // The disk is well again, but nobody knows what it holds.
        _files.FailFlushOf = null;
        Assert.Same(problem, await Assert.ThrowsAsync<StorageException>(() => log.AppendAsync(Write(2))));
        Assert.Same(problem, await Assert.ThrowsAsync<StorageException>(() => log.AppendAsync(default)));
        Assert.Same(problem, await Assert.ThrowsAsync<StorageException>(() => log.CompactAsync(new EntryId(new Term(1), new LogIndex(1)))));
        Assert.Equal(1UL, log.Last.Index.Value);
        await log.DisposeAsync();
    }

    /// <summary>Goal: a full disk passes. What was acknowledged can be read meanwhile, and the write that waited is made when there is room again.</summary>
    [Fact]
    public async Task A_write_waits_for_room_on_a_full_disk()
    {
        _files.Capacity = 3 * 8192;
        var options = new WriteAheadLogOptions { SegmentBytes = 8192, FlushesItself = false };
        WriteAheadLog log = WriteAheadLog.Open(_files, Directory, options);
        ulong written = 0;
        Task waiting;
        while (true)
        {
            waiting = log.AppendAsync(Write(written + 1));
            if (!log.FlushOnce())
            {
                break;
            }

            written++;
        }

        Assert.True(log.IsOutOfSpace);
        Assert.False(log.FlushOnce());
        Assert.False(waiting.IsCompleted);
        Assert.Equal(written, log.Last.Index.Value);
        Assert.True(written > 50);

        _files.Capacity = long.MaxValue;
        Assert.True(log.FlushOnce());
        await waiting;
        Assert.False(log.IsOutOfSpace);
        await log.DisposeAsync();
        await using WriteAheadLog reopened = WriteAheadLog.Open(_files, Directory, options);
        Assert.Equal(written + 1, reopened.Last.Index.Value);
    }

    /// <summary>Power goes off at each change of the disk in turn, and the last run has no crash.</summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 20)]
    public async Task A_compaction_overtakes_the_write_that_waits_for_room(int segments, ulong kept)
    {
        var options = new WriteAheadLogOptions { SegmentBytes = 16_384, FlushesItself = false, PreparesAhead = false };
        for (int crashAfter = 0; ; crashAfter++)
        {
            var files = new SimulatedFileSystem { Capacity = (segments * 16_384) + 5000 };
            files.CreateDirectory(Directory);
            WriteAheadLog log = WriteAheadLog.Open(files, Directory, options);
            Task waiting;
            do
            {
                waiting = log.AppendAsync(Write(log.Last.Index.Value + 1));
            }
            while (log.FlushOnce());

            ulong durable = log.Last.Index.Value;
            var last = new EntryId(new Term(1), new LogIndex(durable - kept));
            Task compaction = log.CompactAsync(last);
            files.CrashAtChange = files.ChangeCount + crashAfter;
            bool hasGoneOn = log.FlushOnce() && log.FlushOnce();
            Assert.Equal(hasGoneOn, waiting.IsCompletedSuccessfully && compaction.IsCompletedSuccessfully);

            files.PowerOn(new RaftRandom((ulong)crashAfter + 1));
            files.Capacity = long.MaxValue;
            await using WriteAheadLog reopened = WriteAheadLog.Open(files, Directory, options);
            Assert.InRange(reopened.Last.Index.Value, durable, durable + 1);
            Assert.Contains(reopened.Start, new[] { default, last });
            if (hasGoneOn)
            {
                Assert.False(log.IsOutOfSpace);
                Assert.Equal((last, durable + 1), (reopened.Start, reopened.Last.Index.Value));
                return;
            }

            Assert.True(crashAfter < 100, "the write still waits");
        }
    }

    /// <summary>The thread of the log tries again by itself; and a log that is closed on a full disk tells whoever waits.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Who_waits_for_room_learns_how_it_ends(bool isRoomMade)
    {
        _files.Capacity = 3 * 8192;
        WriteAheadLog log = WriteAheadLog.Open(
            _files, Directory, new WriteAheadLogOptions { SegmentBytes = 8192, FullDiskPause = TimeSpan.FromMilliseconds(1) });
        var writes = new List<Task>();
        for (ulong i = 1; i <= 1000; i++)
        {
            writes.Add(log.AppendAsync(Write(i)));
        }

        _files.Capacity = isRoomMade ? long.MaxValue : _files.Capacity;
        if (isRoomMade)
        {
            await Task.WhenAll(writes);
            Assert.Equal(1000UL, log.Last.Index.Value);
        }

        await log.DisposeAsync();
        if (!isRoomMade)
        {
            await Assert.ThrowsAsync<StorageFullException>(() => Task.WhenAll(writes));
            Assert.Equal((ulong)writes.Count(write => write.IsCompletedSuccessfully), log.Last.Index.Value);
        }
    }

    /// <summary>The entries at the end that a snapshot may leave in the log.</summary>
    [Fact]
    public async Task The_end_of_the_log_is_measured_in_bytes()
    {
        await using WriteAheadLog log = WriteAheadLog.Open(_files, Directory);
        for (ulong i = 1; i <= 10; i++)
        {
            await log.AppendAsync(Write(i));
        }

        Assert.Equal(11UL, log.FirstWithin(0).Value);
        Assert.Equal(1UL, log.FirstWithin(long.MaxValue).Value);
        Assert.InRange(log.FirstWithin(300).Value, 2UL, 10UL);
    }

    [Fact]
    public async Task A_disk_that_fails_while_closing_is_reported_by_closing()
    {
        WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 65536, PreparesAhead = false });
        await log.AppendAsync(Write(1));
        _files.FailFlushOf = ".wal";
        Assert.Equal("flush", (await Assert.ThrowsAsync<StorageException>(async () => await log.DisposeAsync())).Operation);
    }

    [Fact]
    public async Task Compaction_gives_segments_back_and_keeps_the_rest_readable()
    {
        await using WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 8192 });
        for (ulong i = 1; i <= 600; i++)
        {
            await log.AppendAsync(Write(i));
        }

        int before = _files.List(Directory).Count;
        await log.CompactAsync(new EntryId(new Term(1), new LogIndex(590)));
        int after = _files.List(Directory).Count;
        Assert.True(before > 5 && after <= 3, $"{before} files before, {after} after");
        List<RaftEntry> entries = [];
        log.Read(new LogIndex(591), new LogIndex(600), long.MaxValue, entries);
        Assert.Equal(10, entries.Count);
        Assert.Throws<ArgumentOutOfRangeException>(() => log.Read(new LogIndex(590), new LogIndex(600), 1, []));
    }

    /// <summary>The power goes off at each change of the disk in turn, and the reopened log finishes the work.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_rollover_lets_compacted_entries_leave_the_disk_and_loses_nothing(bool compactsFirst)
    {
        var options = new WriteAheadLogOptions { SegmentBytes = 4096, FlushesItself = false, PreparesAhead = false };
        var last = new EntryId(new Term(1), new LogIndex(2));
        bool hasCrashed = true;
        for (int crashAfter = 0; hasCrashed; crashAfter++)
        {
            var files = new SimulatedFileSystem();
            files.CreateDirectory(Directory);
            WriteAheadLog log = WriteAheadLog.Open(files, Directory, options);
            Assert.True(Flush(log, log.AppendAsync(Write(1))) && Flush(log, log.AppendAsync(Write(2))));
            files.CrashAtChange = files.ChangeCount + crashAfter;
            hasCrashed = !Erase(log);
            Assert.True(hasCrashed ? crashAfter < 100 : !log.StoresEntryBefore(last.Index));
            files.PowerOff();
            files.PowerOn(new RaftRandom((ulong)crashAfter + 1));

            await using WriteAheadLog reopened = WriteAheadLog.Open(files, Directory, options);
            Assert.Equal((last, new Term(1)), (reopened.Last, reopened.HardState.Term));
            Assert.Equal(files.List(Directory).Contains(WalSegment.NameOf(1)), reopened.StoresEntryBefore(last.Index));
            Assert.True(Erase(reopened) && Flush(reopened, reopened.AppendAsync(Write(3))));
            Assert.Equal([WalSegment.NameOf(2)], files.List(Directory));
        }

        bool Erase(WriteAheadLog log) => compactsFirst
            ? Flush(log, log.CompactAsync(last)) && Flush(log, log.RollOverAsync(last.Index))
            : Flush(log, log.RollOverAsync(last.Index)) && Flush(log, log.CompactAsync(last));

        static bool Flush(WriteAheadLog log, Task operation) => log.FlushOnce() && operation.IsCompletedSuccessfully;
    }

    [Fact]
    public async Task A_rollover_that_finds_no_room_delays_no_write()
    {
        _files.Capacity = 8192 + 100;
        await using WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 8192 });
        await log.AppendAsync(Write(1));

        await log.RollOverAsync(new LogIndex(2)).WaitAsync(s_timeout);
        await log.AppendAsync(Write(2)).WaitAsync(s_timeout);

        Assert.True(log.StoresEntryBefore(new LogIndex(2)));
        Assert.Equal([WalSegment.NameOf(1)], _files.List(Directory));
    }

    [Fact]
    public async Task A_write_that_does_not_continue_the_log_fails_and_stops_it()
    {
        WriteAheadLog log = WriteAheadLog.Open(_files, Directory);
        await log.AppendAsync(Write(1));
        await Assert.ThrowsAsync<StorageException>(() => log.AppendAsync(Write(3)));
        await Assert.ThrowsAsync<StorageException>(() => log.AppendAsync(Write(2)));
        await log.DisposeAsync();
    }

    [Fact]
    public async Task One_frame_may_be_larger_than_a_segment()
    {
        byte[] large = new byte[100_000];
        large.AsSpan().Fill(7);
        await using (WriteAheadLog log = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 4096 }))
        {
            await log.AppendAsync(Write(1));
            await log.AppendAsync(new LogWrite(null, null, new[] { new RaftEntry(new Term(1), new LogIndex(2), EntryType.Command, large) }));
            await log.AppendAsync(Write(3));
        }

        await using WriteAheadLog reopened = WriteAheadLog.Open(_files, Directory, new WriteAheadLogOptions { SegmentBytes = 4096 });
        List<RaftEntry> entries = [];
        reopened.Read(new LogIndex(1), new LogIndex(3), long.MaxValue, entries);
        Assert.Equal(large, entries[1].Data.ToArray());
        Assert.Equal(3, entries.Count);
    }

    private static byte[] Data(ulong index) => [.. Enumerable.Range(0, 60).Select(i => (byte)(index + (ulong)i))];

    private static LogWrite Write(ulong index) => new(
        null,
        index == 1 ? new HardState(new Term(1), default, default) : null,
        new[] { new RaftEntry(new Term(1), new LogIndex(index), EntryType.Command, Data(index)) });
}
