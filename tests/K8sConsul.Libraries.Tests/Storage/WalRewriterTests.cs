using K8sConsul.Raft;
using K8sConsul.Storage.Tests.Simulation;

namespace K8sConsul.Storage.Tests;

/// <summary>Emptying one entry changes nothing else, whatever the log looks like and wherever the disk fails.</summary>
public sealed class WalRewriterTests
{
    private const string Root = "/raft";
    private const string Wal = "/raft/wal";
    private const string Copy = "/raft/copy";

    private static readonly WriteAheadLogOptions _options = new() { SegmentBytes = 4096, PreparesAhead = false };

    [Theory]
    [SearchedData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    [InlineData(4UL)]
    public async Task Any_entry_of_a_log_with_truncations_and_compactions_is_emptied_alone(ulong seed)
    {
        (SimulatedFileSystem written, LogModel model) = await WriteAsync(seed);
        foreach (RaftEntry entry in model.Entries.Where(CanBeEmptied))
        {
            SimulatedFileSystem files = written.Clone();

            WalRewriter.EmptyEntry(files, Wal, entry.Id, Copy);

            Assert.Equal(Emptied(model, entry).Describe(), await DescribeAsync(files));
            Assert.Equal(entry.Data.ToArray(), files.ReadAll(Copy));
        }
    }

    [Fact]
    public async Task A_power_loss_at_any_step_leaves_the_old_log_or_the_new_one_with_its_copy()
    {
        (SimulatedFileSystem written, LogModel model) = await WriteAsync(seed: 1);
        RaftEntry entry = model.Entries.First(CanBeEmptied);
        SimulatedFileSystem counted = written.Clone();
        WalRewriter.EmptyEntry(counted, Wal, entry.Id, Copy);
        string emptied = Emptied(model, entry).Describe();
        HashSet<string> outcomes = [];
        for (int step = 0; step < counted.ChangeCount * 8; step++)
        {
            SimulatedFileSystem files = written.Clone();
            files.CrashAtChange = step / 8;
            files.CrashAfterBytes = step % 2;
            Assert.Throws<StorageException>(() => WalRewriter.EmptyEntry(files, Wal, entry.Id, Copy));
            files.PowerOn(new RaftRandom((ulong)step));

            string found = await DescribeAsync(files.Clone());
            outcomes.Add(found);
            if (found != emptied)
            {
                Assert.Equal(model.Describe(), found);
                WalRewriter.EmptyEntry(files, Wal, entry.Id, Copy);
            }

            Assert.Equal(emptied, await DescribeAsync(files));
            Assert.Equal(entry.Data.ToArray(), files.ReadAll(Copy));
        }

        Assert.Equal(2, outcomes.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4000)]
    public async Task A_full_disk_changes_no_file(int freeBytes)
    {
        (SimulatedFileSystem files, LogModel model) = await WriteAsync(seed: 1);
        string[] before = Contents(files);
        files.Capacity = Paths(files).Sum(path => files.ReadAll(path).Length) + freeBytes;

        Assert.Throws<StorageFullException>(() => WalRewriter.EmptyEntry(files, Wal, model.Entries.First(CanBeEmptied).Id, Copy));

        Assert.Equal(before, Contents(files));
    }

    [Fact]
    public async Task A_torn_tail_does_not_become_damage()
    {
        var files = new SimulatedFileSystem();
        var entry = new RaftEntry(new Term(1), new LogIndex(1), EntryType.Command, new byte[100]);
        var write = new LogWrite(Reset: null, new HardState(entry.Term, ServerId.None, default), new[] { entry });
        files.CreateDirectory(Root);
        files.CreateDirectory(Wal);
        await using (var log = WriteAheadLog.Open(files, Wal, _options))
        {
            await log.AppendAsync(write);
        }

        files.Flip(Path.Combine(Wal, WalSegment.NameOf(1)), offset: 1000, mask: 1);

        WalRewriter.EmptyEntry(files, Wal, entry.Id, Copy);

        Assert.Equal(Emptied(LogModel.Empty.After(write), entry).Describe(), await DescribeAsync(files));
    }

    [Fact]
    public async Task An_entry_of_another_term_is_not_emptied()
    {
        (SimulatedFileSystem files, LogModel model) = await WriteAsync(seed: 1);
        EntryId other = model.Entries.First(CanBeEmptied).Id with { Term = new Term(1000) };
        string[] before = Contents(files);

        Assert.Throws<ArgumentException>(() => WalRewriter.EmptyEntry(files, Wal, other, Copy));

        Assert.Equal(before, Contents(files));
    }

    private static bool CanBeEmptied(RaftEntry entry) => entry.Type != EntryType.Configuration && !entry.Data.IsEmpty;

    private static LogModel Emptied(LogModel model, RaftEntry entry)
    {
        var empty = new RaftEntry(entry.Term, entry.Index, entry.Type, default);
        return model with { Entries = [.. model.Entries.Select(other => other.Index == entry.Index ? empty : other)] };
    }

    private static async Task<(SimulatedFileSystem Files, LogModel Model)> WriteAsync(ulong seed)
    {
        var files = new SimulatedFileSystem();
        files.CreateDirectory(Root);
        files.CreateDirectory(Wal);
        var script = new LogScript(seed, dataMax: 300);
        await using (var log = WriteAheadLog.Open(files, Wal, _options))
        {
            for (int calls = 0; calls < 60 || script.Model.Entries.Count(CanBeEmptied) < 10; calls++)
            {
                await LogScript.RunAsync(log, script.Next());
            }
        }

        return (files, script.Model);
    }

    private static async Task<string> DescribeAsync(SimulatedFileSystem files)
    {
        await using var log = WriteAheadLog.Open(files, Wal, _options);
        return LogModel.Describe(log);
    }

    private static IEnumerable<string> Paths(SimulatedFileSystem files) =>
        new[] { Root, Wal }.SelectMany(folder => files.List(folder).Select(name => Path.Combine(folder, name)));

    private static string[] Contents(SimulatedFileSystem files) =>
        [.. Paths(files).Select(path => $"{path} {Convert.ToBase64String(files.ReadAll(path))}")];
}
