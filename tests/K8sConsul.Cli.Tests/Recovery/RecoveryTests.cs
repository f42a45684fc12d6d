using System.Text;
using K8sConsul.Cli.Commands.Operator.Recovery;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Tests.Recovery;

public sealed class RecoveryTests : IDisposable
{
    private static readonly StoredCluster _stored = new(
        [.. "cab".Select(static (name, i) => (new RaftServer(new ServerId($"id-{name}"), $"10.0.0.{i + 1}:8300"), name.ToString()))],
        new EntryId(new Term(3), new LogIndex(202)),
        new LogIndex(200));

    private readonly string _data = Directory.CreateTempSubdirectory("k8sconsul-recover-").FullName;

    private string Raft => Path.Combine(_data, "raft");

    [Fact]
    public void Each_survivor_gets_the_same_file_which_a_server_accepts()
    {
        string file = RecoveryPlan.Of(_stored, "id-a", ["a", "10.0.0.1:8300=10.0.0.9:8300"]).ToPeersFile();
        Assert.Equal(file, RecoveryPlan.Of(_stored, "id-c", ["C=10.0.0.9:8300", "id-a"]).ToPeersFile());
        Assert.Null(
            PeersFile.Parse(Encoding.UTF8.GetBytes(file), RaftConfiguration.Empty, _stored.Peers[0].Server, out RaftConfiguration read));
        Assert.Equal(
            [new RaftServer(new ServerId("id-a"), "10.0.0.2:8300"), new RaftServer(new ServerId("id-c"), "10.0.0.9:8300")], read.Servers);
    }

    [Fact]
    public void The_losses_are_listed()
    {
        Assert.Equal(
            """
            The recovery cannot be undone:
            - It removes b, c. Never start a removed server with its old data.
            - Writes after index 202 are lost, even acknowledged ones, unless another survivor has them.
            - Up to 2 log entries will take effect although the writer may have got an error.
            """,
            RecoveryPlan.Of(_stored, "id-a", ["a"]).DescribeLosses());
    }

    [Fact]
    public void Several_survivors_are_told_to_compare_their_logs() => Assert.Contains(
        "must end at the same index and term", RecoveryPlan.Of(_stored, "id-a", ["a", "b"]).DescribeLosses(), StringComparison.Ordinal);

    [Theory]
    [InlineData("id-a", "b", "not among the survivors")]
    [InlineData("id-a", "a x", "Its servers are: a, b, c")]
    [InlineData("id-a", "a id-a", "named twice")]
    [InlineData("id-a", "a=host:8300", "not an IP address with a port")]
    [InlineData("id-a", "a=10.0.0.9", "not an IP address with a port")]
    [InlineData("id-a", "a=10.0.9:8300", "not an IP address with a port")]
    [InlineData("id-a", "a=10.0.0.010:8300", "not an IP address with a port")]
    [InlineData("id-a", "a=0.0.0.0:8300", "not an IP address with a port")]
    [InlineData("id-a", "a=[::]:8300", "not an IP address with a port")]
    [InlineData("id-a", "a b=10.0.0.2:8300", "the same address")]
    [InlineData("id-x", "a", "had left the cluster")]
    public void Wrong_survivors_are_refused(string self, string survivors, string reason) => Assert.Contains(
        reason,
        Assert.Throws<CommandFailedException>(() => RecoveryPlan.Of(_stored, self, survivors.Split(' '))).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(nameof(PeerCondition.Unreachable), "a", true)]
    [InlineData(nameof(PeerCondition.HasLeader), "a b", false)]
    [InlineData(nameof(PeerCondition.Undetermined), "a b", false)]
    [InlineData(nameof(PeerCondition.RunsWithoutLeader), "a", false)]
    [InlineData(nameof(PeerCondition.RunsWithoutLeader), "a b", true)]
    public void A_running_server_is_an_obstacle_unless_it_survives_and_has_no_leader(string condition, string survivors, bool isSafe)
    {
        var plan = RecoveryPlan.Of(_stored, "id-a", survivors.Split(' '));
        plan =
            plan with { Peers = [plan.Peers[0], plan.Peers[1] with { Condition = Enum.Parse<PeerCondition>(condition) }, plan.Peers[2]] };
        Assert.Equal(isSafe, plan.FindObstacle() is null);
    }

    [Theory]
    [InlineData("new", 0, false, "a", null)]
    [InlineData("new", 0, false, "a b", "Leave out b.")]
    [InlineData("id-b", 0, false, "a b", "Leave out b.")] // The ID is from its configuration.
    [InlineData("new", 7, false, "a", "not the ID of b")]
    [InlineData("new", 7, false, "a b", "not the ID of b")]
    [InlineData("new", 7, true, "a", "If it is a new one")]
    [InlineData("id-b", 7, false, "a", "Name it too")]
    [InlineData("", 7, false, "a b", null)] // Releases before 2.3 do not send their ID.
    public void A_replacement_is_not_taken_for_the_lost_server(string id, uint lastIndex, bool hasLeader, string survivors, string? advice)
    {
        var plan = RecoveryPlan.Of(_stored, "id-a", survivors.Split(' '));
        var stats = new StatsReply { ServerId = id, LastIndex = lastIndex };
        RecoveryPeer probed = plan.Peers[1] with { Condition = PeerProbe.ConditionOf(plan.Peers[1].Server.Id, stats, hasLeader) };

        string? obstacle = (plan with { Peers = [plan.Peers[0], probed, plan.Peers[2]] }).FindObstacle();

        Assert.Equal(advice is null, obstacle is null);
        Assert.Contains(advice ?? string.Empty, obstacle ?? string.Empty, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_confirmed_recovery_of_a_stopped_server_writes_and_the_log_stays_as_it_is()
    {
        Assert.Contains("holds no Raft log", (await RunAsync("yes\n")).Error, StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(_data, "node-id"), "id-c", TestContext.Current.CancellationToken);
        await using (RaftStorage storage = await RaftStorage.OpenFilesAsync(Raft, new WriteAheadLogOptions { SegmentBytes = 64 * 1024 }))
        {
            await storage.BootstrapAsync(new RaftConfiguration([_stored.Peers[0].Server]));
            Assert.StartsWith("The server is running", (await RunAsync("yes\n")).Error, StringComparison.Ordinal);
        }

        string[] before = Files();
        Assert.Equal(1, (await RunAsync("no\n")).ExitCode);
        Assert.Equal(1, (await RunAsync(string.Empty)).ExitCode);
        Assert.Equal(before, Files());

        Assert.Equal(0, (await RunAsync("yes\n")).ExitCode);
        Assert.Equal(["peers.info", "peers.json"], Files().Except(before).Select(static file => file.Split(' ')[0]));
        Assert.Contains("To cancel that recovery, delete it.", (await RunAsync("no\n")).Error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    private string[] Files() =>
    [
        .. Directory.EnumerateFiles(Raft, "*", SearchOption.AllDirectories)
            .Select(static file => $"{Path.GetFileName(file)} {Convert.ToBase64String(File.ReadAllBytes(file))}")
            .Order(StringComparer.Ordinal),
    ];

    private Task<RunResult> RunAsync(string input) => Runs.OursAsync(
        new ProgramRun(["operator", "raft", "recover", "-data-dir=" + _data, "id-c"], input), new Normaliser(), address: string.Empty);
}
