using System.Net;
using System.Text;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>
/// The leader of a cluster of one, with all modules and the real path from a route to the state. It has no ports and no gossip, and runs
/// only the duties that a test starts, so its log has only the test's writes.
/// </summary>
internal sealed class LoneServer : IAsyncDisposable
{
    public const string ManagementToken = "11111111-1111-1111-1111-111111111111";

    /// <summary>The heap of a server with the chart's memory limit.</summary>
    public const long HeapBytes = 384 * 1024 * 1024;

    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _duties = [];
    private readonly RecordingLog _log = new();
    private readonly ClusterParts _cluster;
    private readonly ModuleList _modules;
    private readonly ServerApi _api;

    private LoneServer()
    {
        var gossip = new ServerGossip(
            static () => MemberList.Empty,
            static () => new Dictionary<string, DateTimeOffset>(),
            static () => new TaskCompletionSource().Task,
            static () => [],
            static _ => Task.CompletedTask,
            static (_, _) => Task.CompletedTask);
        var storage = RaftStorage.InMemory(_log);
        _cluster = new ClusterParts(
            Options(), storage, FormatVersions.Current, gossip, TimeProvider.System, NullLoggerFactory.Instance, TestMetrics.New());
        _modules = ServerModules.Create(_cluster.Context, _cluster);
        _api = new ServerApi(_cluster.Dispatcher, new ApiRouter(_modules.Routes));
    }

    public StateSnapshot State => _cluster.Raft.State;

    public ulong LastIndex => _log.Last.Index.Value;

    public RaftHost Raft => _cluster.Raft;

    public IClusterApi Api => _api;

    /// <param name="state">Many servers may start from the same one.</param>
    public static async Task<LoneServer> StartAsync(StateSnapshot state)
    {
        var server = new LoneServer();
        server._cluster.Context.Store.Replace(state, appliedIndex: 0);
        server.Raft.Start();
        var self = new RaftServer(server._cluster.Context.Options.Raft.Self, "127.0.0.1:1");
        Assert.True(await server.Raft.BootstrapAsync(new RaftConfiguration([self])));
        for (Task changed = server.Raft.NextViewAsync(); !server.Raft.View.IsLeader; changed = server.Raft.NextViewAsync())
        {
            await changed.InTimeAsync();
        }

        await server.Raft.BarrierAsync().InTimeAsync();
        return server;
    }

    public void StartDutiesOf<T>()
        where T : class, IServerModule =>
        _duties.AddRange(_modules.Get<T>().LeaderDuties().Select(duty => duty.RunAsync(_stop.Token)));

    public byte[][] CommandsAfter(ulong index) => _log.CommandsAfter(index);

    public static ApiRequest ToRequest(GeneratedRequest generated, ApiSource source)
    {
        string[] target = generated.Target.Split('?');
        return new ApiRequest
        {
            Method = generated.Method,
            Path = PercentCoding.Decode(target[0], plusIsSpace: false)!,
            Query = ApiQuery.Parse(target.ElementAtOrDefault(1))!,
            Body = generated.Body,
            Token = generated.Token ?? ManagementToken,
            Source = source,
        };
    }

    public static async Task<Reply> ToReplyAsync(ApiResponse response)
    {
        using var body = new MemoryStream();
        await response.WriteBodyAsync(body, TestContext.Current.CancellationToken);
        return new Reply(response.Status, Encoding.UTF8.GetString(body.GetBuffer(), 0, (int)body.Length));
    }

    /// <summary>Checks what the HTTP port would check, and runs the request.</summary>
    public async Task<Reply> SendAsync(GeneratedRequest generated)
    {
        ApiRequest request = ToRequest(generated, _cluster.Context.Source);
        ApiRoute? route = _api.Router.Find(request.Path, out string argument);
        if (route?.Find(request.Method)?.ValidateArgument?.Invoke(argument) is { } mistake)
        {
            return new Reply(400, mistake);
        }

        using ApiResponse response = generated.Body.Length > route?.BodyBytesMax
            ? route.RefuseBody(generated.Body.Length)
            : await _api.InvokeAsync(request, TestContext.Current.CancellationToken).InTimeAsync();
        return await ToReplyAsync(response);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(Task.WhenAll(_duties));
        await Raft.DisposeAsync();
        await _cluster.DisposeAsync();
        _modules.Dispose();
        _stop.Dispose();
    }

    private static ConsulServerOptions Options() => new()
    {
        NodeName = "server",
        NodeId = "22222222-2222-2222-2222-222222222222",
        Datacenter = "dc1",
        RpcBind = new IPEndPoint(IPAddress.Loopback, 1),
        RpcAdvertise = new IPEndPoint(IPAddress.Loopback, 1),
        Loops = LoopOwner.Standalone(NullLogger.Instance, TimeProvider.System),
        Raft = new RaftHostOptions
        {
            Self = new ServerId("22222222-2222-2222-2222-222222222222"),
            Raft = new RaftOptions { Seed = 1 },
        },
        Memory = new MemoryBudget(new FakeHeap(HeapBytes), TimeProvider.System),
        RpcHoldTimeout = Eventually.Timeout,
        Acl = new AclOptions { IsEnabled = true, AllowsByDefault = false },
        Mesh = new MeshOptions { IsEnabled = true },
        CoordinatePeriod = TimeSpan.FromMilliseconds(1),
    };
}
