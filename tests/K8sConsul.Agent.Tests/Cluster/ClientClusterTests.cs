using System.Collections.Concurrent;
using K8sConsul.Agent.Cluster;
using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Cluster;

/// <summary>The choice of a client agent with its loops and its files. Every server that is asked has a leader.</summary>
public sealed class ClientClusterTests : IDisposable
{
    private static readonly ClusterId _own = new(0xa);
    private static readonly ClusterId _other = new(0xb);

    private readonly TemporaryDirectory _directory = new();
    private readonly ChangeSignal _membersChanged = new();
    private readonly ConcurrentQueue<(ClusterId From, ClusterId To)> _moves = new();
    private volatile MemberList _members = MemberList.Empty;

    private ClusterMemoryFiles Files => new(_directory.Path, NullLogger.Instance);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Without_any_request_it_stores_a_stranger_and_after_a_restart_returns_from_it()
    {
        See(_own);
        using (var stop = new CancellationTokenSource())
        {
            (_, Task running) = Start(stop.Token);
            See(_own, _other);
            await Eventually.TrueAsync(() => Files.Load().Beside.Contains(_other), "the stranger is stored");
            await stop.EndAsync(running);
        }

        See(_other);
        using (var stop = new CancellationTokenSource())
        {
            (ClientCluster cluster, Task running) = Start(stop.Token);
            await Eventually.TrueAsync(() => _moves.Count == 1, "the agent uses the stranger");
            Assert.Equal(["10.0.0.11:8300"], cluster.Current.Addresses);
            Assert.Equal($"it uses the cluster {_other} until its own, {_own}, has a leader", cluster.FindError());

            See(_own, _other);
            await Eventually.TrueAsync(() => _moves.Count == 2, "the agent returns");
            Assert.Equal(["10.0.0.10:8300"], cluster.Current.Addresses);
            Assert.Null(cluster.FindError());
            await stop.EndAsync(running);
        }

        Assert.Equal([(_own, _other), (_other, _own)], _moves);
    }

    [Fact]
    public void A_cluster_that_may_be_the_rebuilt_one_is_no_stranger()
    {
        var cluster = new ClientCluster(new ClusterMemory(_own, []), "dc1", () => _members, foreign: null);
        See(_other);

        cluster.Answer([new LeaderAnswer(Assert.Single(cluster.Current.Candidates), HasLeader: true)]);

        Assert.Equal((_other, _own), (cluster.Current.InUse, cluster.Current.Memory.Cluster));
        Assert.Null(cluster.FindError());
    }

    [Fact]
    public void It_announces_a_candidate_once_and_only_while_it_has_no_servers()
    {
        var cluster = new ClientCluster(new ClusterMemory(_own, []), "dc1", () => _members, foreign: null);
        Task found = cluster.NextCandidate;
        See(_own, _other);
        Assert.Empty(cluster.Current.Candidates);
        Assert.False(found.IsCompleted);

        See(_other);
        ServerParts candidate = Assert.Single(cluster.Current.Candidates);
        Assert.True(found.IsCompleted);

        found = cluster.NextCandidate;
        cluster.Answer([new LeaderAnswer(candidate, HasLeader: null)]);
        Assert.False(found.IsCompleted);
    }

    [Fact]
    public void The_previous_release_reads_the_own_cluster_and_may_change_it()
    {
        Assert.True(Files.TryStore(new ClusterMemory(_own, [_other, new ClusterId(0xc)])));
        var previous = new ClusterIdFile(PhysicalFileSystem.Instance, _directory.Path);
        Assert.Equal(new ClusterIdentity(_own), previous.Read());

        previous.Write(new ClusterIdentity(_other));

        Assert.Equal(_other, Files.Load().Cluster);
        Assert.Equal([new ClusterId(0xc)], Files.Load().Beside);
    }

    [Fact]
    public void Without_the_cluster_ID_the_agent_forgets_the_others_too()
    {
        Assert.True(Files.TryStore(new ClusterMemory(_own, [_other])));
        File.Delete(Path.Combine(_directory.Path, "cluster-id"));
        Assert.Empty(Files.Load().Beside);

        Assert.True(Files.TryStore(new ClusterMemory(new ClusterId(0xc), [])));
        Assert.Empty(Files.Load().Beside);
    }

    [Fact]
    public void A_damaged_line_costs_only_that_cluster()
    {
        Assert.True(Files.TryStore(new ClusterMemory(_own, [])));
        File.WriteAllText(Path.Combine(_directory.Path, "other-clusters"), $"000000\0\0\n{_other}\n");

        Assert.Equal(_own, Files.Load().Cluster);
        Assert.Equal([_other], Files.Load().Beside);
    }

    private static Member ServerOf(ClusterId cluster)
    {
        Member server = Members.Server($"s{cluster.Origin}", $"10.0.0.{cluster.Origin}");
        return server with { Tags = server.Tags.SetItem(ConsulTags.ClusterTag, cluster.ToString()) };
    }

    private void See(params ClusterId[] clusters)
    {
        _members = Members.List([.. clusters.Select(ServerOf)]);
        _membersChanged.Set();
    }

    private (ClientCluster Cluster, Task Running) Start(CancellationToken cancellationToken)
    {
        var cluster = new ClientCluster(Files.Load(), "dc1", () => _members, foreign: null);
        cluster.NoteJoinsTried();
        var watch = new ClientClusterWatch(
            cluster,
            Files,
            () => _membersChanged.Next,
            static (_, _) => Task.FromResult<bool?>(true),
            (from, to) =>
            {
                _moves.Enqueue((from, to));
                return Task.CompletedTask;
            },
            TimeProvider.System,
            NullLogger.Instance);
        return (cluster, Task.WhenAll(watch.Loops().Select(loop => loop.RunAsync(cancellationToken))));
    }
}
