using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Posix;
using K8sConsul.Raft;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Tests.Recovery;

/// <summary><c>show-entry</c> and <c>replace-entry</c>, on a log whose entry 1 is the configuration and whose term is 1.</summary>
public sealed class LogEntryTests : IDisposable
{
    private const string Secret = "s3cret";
    private const string Replace = "replace-entry -index=2 -term=1 -yes";

    private static readonly KvRecord _key = new() { Key = "app/k", Value = Encoding.UTF8.GetBytes(Secret), Session = Secret };
    private static readonly byte[] _put = new KvCommand(KvVerb.Set, _key).Encode();

    private readonly string _data = Directory.CreateTempSubdirectory("k8sconsul-entry-").FullName;
    private readonly int _port = Ports.Take();

    private string Raft => Path.Combine(_data, "raft");

    private RaftConfiguration Servers => new([new RaftServer(new ServerId("a"), $"127.0.0.1:{_port}")]);

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task An_entry_is_shown_with_its_names_and_without_its_secrets()
    {
        var check = new CheckRecord
        {
            Node = "n1",
            CheckId = "alive",
            Output = Secret,
            Definition = new CheckDefinitionRecord { Http = $"http://u:{Secret}@host", Header = [new("Node", [Secret])] },
        };
        (byte[] Data, string Shown)[] cases =
        [
            (_put, @"Kind +Kv\nBytes +\d+\nReadable +yes\nDirEnt.Key +app/k\nOp +set\n"),
            ([.. _put, 0], @"Readable +no\nDirEnt.Key +app/k\n"),
            (_put[..^4], @"Kind +Kv\n.*\nReadable +no\n"),
            ([99, .. Encoding.UTF8.GetBytes(Secret)], @"Kind +Unknown\nBytes +7\nReadable +no\n"),
            ([255], @"Kind +Unknown\nBytes +1\nReadable +no\n"),
            (new KvPurgeCommand("a\nb", IsPrefix: false, Stamp: null).Encode(), @"Kind +KvPurge\n.*\n.*\nKey +a\\.+b\n"),
            (new TxnCommand([.. Enumerable.Repeat(new TxnKvOperation(KvVerb.Set, _key), 30)]).Encode(), "key app/k\nNot shown +10 more"),
            (new RegisterCommand { Node = new NodeRecord { Node = "n1" }, Checks = [check] }.Encode(), "CheckID +alive\n"),
            (new AclSetCommand(new TokenRecord { AccessorId = "public", SecretId = Secret }).Encode(), "AccessorID +public\n"),
            (new SessionCommand(Destroy: false, new SessionRecord { Id = Secret, Node = "n1" }).Encode(), "Session.Node +n1\n"),
            (new RestoreCommand("r", RestoreStep.Piece, Encoding.UTF8.GetBytes(Secret)).Encode(), "Step +Piece\n"),
        ];
        await WriteAsync([.. cases.Select(static one => one.Data)]);
        string[] before = Files();

        for (int i = 0; i < cases.Length; i++)
        {
            RunResult shown = await RunAsync($"show-entry -index={i + 2}");
            Assert.Equal((0, string.Empty), (shown.ExitCode, shown.Error));
            Assert.Matches(cases[i].Shown, shown.Output);
            Assert.DoesNotContain(Secret, shown.Output, StringComparison.Ordinal);
        }

        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task A_confirmed_replacement_keeps_a_private_copy_and_can_be_repeated()
    {
        await WriteAsync(_put, _put);
        await AssertUnchangedAsync("replace-entry -index=2 -term=1", 1, "was not confirmed");

        Assert.Equal(0, (await RunAsync("replace-entry -index=2 -term=1", "yes\n")).ExitCode);

        await AssertUnchangedAsync(Replace, 0, "empty already");
        await AssertUnchangedAsync("show-entry -index=2", 0, "The entry was replaced.");
        string copy = Path.Combine(Raft, "replaced-entry-2-1.bin");
        Assert.Equal(_put, await File.ReadAllBytesAsync(copy, TestContext.Current.CancellationToken));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(copy));
        }

        await using RaftStorage storage = await RaftStorage.OpenFilesAsync(Raft);
        List<RaftEntry> entries = [];
        storage.Log.Read(new LogIndex(2), storage.Log.Last.Index, long.MaxValue, entries);
        Assert.Equal(["2/1 Command 0B", $"3/1 Command {_put.Length}B"], entries.Select(static entry => entry.ToString()));
    }

    [Theory]
    [InlineData("replace-entry -index=2 -yes", 1, "with -index and -term")]
    [InlineData("show-entry", 1, "with -index")]
    [InlineData("replace-entry -index=1 -term=1 -yes", 1, "changes the members")]
    [InlineData("replace-entry -index=2 -term=2 -yes", 2, "another entry at index 2, of term 1")]
    [InlineData("replace-entry -index=3 -term=1 -yes", 1, "format version 99")]
    [InlineData("replace-entry -index=4 -term=1 -yes", 1, "assigns the cluster's ID")]
    [InlineData("replace-entry -index=5 -term=1 -yes", 2, "log ends at index 4")]
    [InlineData("show-entry -index=5", 2, "has not applied the entry 5")]
    public async Task Other_entries_stay(string command, int exitCode, string reason)
    {
        await WriteAsync(_put, [255, 99, .. _put]);
        await using (RaftStorage storage = await RaftStorage.OpenFilesAsync(Raft))
        {
            byte[] id = Encoding.ASCII.GetBytes(new ClusterId(7).ToString());
            var assignment = new RaftEntry(new Term(1), new LogIndex(4), EntryType.Noop, id);
            await storage.Log.AppendAsync(new LogWrite(Reset: null, HardState: null, new[] { assignment }));
        }

        await AssertUnchangedAsync(command, exitCode, reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_entry_inside_a_snapshot_stays(bool isCompacted)
    {
        await WriteAsync(_put, _put);
        await using (RaftStorage storage = await RaftStorage.OpenFilesAsync(Raft))
        {
            var last = new EntryId(new Term(1), new LogIndex(2));
            using ISnapshotWriter snapshot = storage.Snapshots.Create(last, Servers, new LogIndex(1));
            snapshot.Write("state"u8);
            snapshot.Publish();
            if (isCompacted)
            {
                await storage.Log.CompactAsync(last);
            }
        }

        await AssertUnchangedAsync(Replace, 1, "is inside a snapshot");
        await AssertUnchangedAsync("show-entry -index=2", isCompacted ? 2 : 0, "is inside a snapshot");
        Assert.Equal(0, (await RunAsync("replace-entry -index=3 -term=1 -yes")).ExitCode);
    }

    [Fact]
    public async Task A_restore_is_cancelled_at_its_first_entry_and_not_at_a_piece()
    {
        byte[] piece = new RestoreCommand("r", RestoreStep.Piece, [1]).Encode();
        await WriteAsync(new RestoreCommand("r", RestoreStep.Begin, []).Encode(), _put, piece, [.. piece, 0]);

        await AssertUnchangedAsync("replace-entry -index=4 -term=1 -yes", 1, "on every server: -index=2 -term=1");
        await AssertUnchangedAsync("replace-entry -index=5 -term=1 -yes", 1, "on every server: -index=2 -term=1");

        Assert.Equal(0, (await RunAsync(Replace)).ExitCode);
        Assert.Equal(0, (await RunAsync("replace-entry -index=5 -term=1 -yes")).ExitCode);
    }

    [Fact]
    public async Task Nothing_is_replaced_while_this_server_or_another_one_runs()
    {
        await WriteAsync(_put);
        await using (await RaftStorage.OpenFilesAsync(Raft))
        {
            Assert.StartsWith("The server is running", (await RunAsync(Replace)).Error, StringComparison.Ordinal);
        }

        using var other = new TcpListener(IPAddress.Loopback, _port);
        other.Start();
        await AssertUnchangedAsync(Replace, 1, "is running. If it has applied the entry");
    }

    [Fact]
    public async Task Root_does_not_put_its_files_among_those_of_another_user()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && HostSystem.UsesLinuxCalls, "changing an owner needs root on Linux");
        await WriteAsync(_put);
        FileOwner.Change(Path.Combine(Raft, "lock"), user: 1234, group: 1234);

        await AssertUnchangedAsync(Replace, 1, "belongs to the user 1234");
    }

    /// <summary>Writes commands from index 2 on.</summary>
    private async Task WriteAsync(params byte[][] commands)
    {
        await using RaftStorage storage = await RaftStorage.OpenFilesAsync(Raft, new WriteAheadLogOptions { SegmentBytes = 64 * 1024 });
        await storage.BootstrapAsync(Servers);
        RaftEntry[] entries =
            [.. commands.Select(static (data, i) => new RaftEntry(new Term(1), new LogIndex((ulong)i + 2), EntryType.Command, data))];
        await storage.Log.AppendAsync(new LogWrite(Reset: null, HardState: null, entries));
    }

    private async Task AssertUnchangedAsync(string command, int exitCode, string reason)
    {
        string[] before = Files();
        RunResult result = await RunAsync(command);
        Assert.Contains(reason, result.Output + result.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, result.ExitCode);
        Assert.Equal(before, Files());
    }

    private string[] Files() =>
    [
        .. Directory.EnumerateFiles(Raft, "*", SearchOption.AllDirectories)
            .Select(static file => $"{Path.GetFileName(file)} {Convert.ToBase64String(File.ReadAllBytes(file))}")
            .Order(StringComparer.Ordinal),
    ];

    private Task<RunResult> RunAsync(string command, string input = "") => Runs.OursAsync(
        new ProgramRun(["operator", "raft", .. command.Split(' '), "-data-dir=" + _data], input), new Normaliser(), address: string.Empty);
}
