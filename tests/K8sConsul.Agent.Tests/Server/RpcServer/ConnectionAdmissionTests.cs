using System.Net;
using Grpc.Core;
using K8sConsul.Agent.Cluster;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.RpcServer;

/// <summary>A server with a heap of 100 MiB whose agents have taken the memory that connections always get.</summary>
public sealed class ConnectionAdmissionTests
{
    private const long MiB = 1024 * 1024;
    private const int Connections = 200;

    private readonly FakeHeap _heap = new(100 * MiB);
    private readonly MemoryBudget _budget;

    public ConnectionAdmissionTests()
    {
        _budget = new MemoryBudget(_heap, TimeProvider.System);
        _budget.Data.CountConnection(Connections);
    }

    [Fact]
    public void The_paths_are_those_of_the_services()
    {
        Assert.Equal(ConnectionAdmission.InternalPath, "/" + Internal.Descriptor.FullName);
        Assert.Equal(ConnectionAdmission.SubscriberPath, "/" + Subscriber.Descriptor.FullName);
    }

    [Theory]
    [InlineData(69, 0, Connections, true)]
    [InlineData(10, 60, Connections, true)]
    [InlineData(70, 0, Connections, false)]
    [InlineData(75, 0, 10, true)]
    public async Task Only_live_data_refuses_a_connection_and_never_one_of_the_first(int liveMiB, int garbageMiB, int open, bool fits)
    {
        _heap.Set(liveMiB * MiB, garbageMiB * MiB);
        _budget.Data.CountConnection(open - Connections);
        Assert.Equal(fits, await _budget.Data.AdmitConnectionAsync().InTimeAsync() is null);
    }

    [Fact]
    public async Task A_further_agent_is_told_why_it_gets_no_stream_and_can_still_call_and_write()
    {
        _heap.Set(70 * MiB);
        await using RpcHost host = await FakePeers.StartAsync(
            new FakePeers.Healthy(), FakePeers.Options with { Memory = _budget });
        using var caller = new RpcPool(StoppedClock.Instance);
        await caller.Client(host.EndPoint.ToString()).StatsAsync(new StatsRequest()).ResponseAsync.InTimeAsync();

        using var reader = new RpcPool(StoppedClock.Instance);
        var subscriber = new Subscriber.SubscriberClient(reader.Channel(host.EndPoint.ToString()));
        Status? problem = await ServerProbe.FindProblemAsync(subscriber, TimeProvider.System, TestContext.Current.CancellationToken);
        Assert.Equal(StatusCode.Unavailable, problem?.StatusCode);
        Assert.Matches(@"^Not enough memory: .* About \d+ MiB of the data are the connections of agents$", problem?.Detail);
        Assert.True(_budget.Data.TryGrow(1000));
    }

    [Fact]
    public async Task A_refused_write_names_the_connections()
    {
        _heap.Set(72 * MiB);
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => _budget.Data.GrowAsync(1000).InTimeAsync());
        Assert.EndsWith("are the connections of agents", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RaftBatches", false)]
    [InlineData("Raft", false)]
    [InlineData("Call", true)]
    [InlineData("RaftX", true)]
    public async Task A_server_behind_NAT_is_known_by_its_call(string method, bool isRefused)
    {
        _heap.Set(70 * MiB);
        bool wasRefused = false;
        _budget.Subscriptions.OnRefused = () => wasRefused = true;
        RpcHostOptions options = FakePeers.Options with { Memory = _budget };
        var admission = new ConnectionAdmission(options, new ManualTime(), NullLogger<ConnectionAdmission>.Instance);
        var address = IPAddress.Parse("192.0.2.1");
        var call = new DefaultHttpContext();
        call.Request.Path = $"/k8sconsul.internal.v1.Internal/{method}";
        call.Connection.RemoteIpAddress = address;
        await admission.NoteServersAsync(call, static _ => Task.CompletedTask);

        var connection = new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(address, 1) };
        await admission.Guard(static _ => Task.CompletedTask)(connection).InTimeAsync();

        Assert.Equal(isRefused, wasRefused);
    }

    [Fact]
    public async Task Connections_that_do_not_fit_are_few_and_brief_and_those_of_servers_stay()
    {
        _heap.Set(70 * MiB);
        Assert.NotNull(await _budget.Data.AdmitConnectionAsync().InTimeAsync());
        var time = new ManualTime();
        RpcHostOptions options = FakePeers.Options with { Memory = _budget, IsServer = IPAddress.IsLoopback };
        ConnectionDelegate accept = new ConnectionAdmission(options, time, NullLogger<ConnectionAdmission>.Instance).Guard(
            static async connection =>
                await Task.Delay(Timeout.Infinite, connection.ConnectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
        Task[] agents = [.. Enumerable.Range(0, 30).Select(_ => accept(From("192.0.2.1")))];
        DefaultConnectionContext peer = From("127.0.0.1");
        Task server = accept(peer);

        await Task.WhenAll(agents[20..]).InTimeAsync();
        Assert.DoesNotContain(agents[..20], static agent => agent.IsCompleted);

        // A brief connection takes calls for one period, and they have another one to end.
        await time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(2), timers: 20);
        await time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(2), timers: 20);
        await Task.WhenAll(agents).InTimeAsync();
        Assert.False(server.IsCompleted);
        peer.Abort();
        await server.InTimeAsync();

        static DefaultConnectionContext From(string address) => new() { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 1) };
    }
}
