using K8sConsul.Agent.Api;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Local.Storage;
using K8sConsul.Agent.Tests.Local;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Sync;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>
/// Sends one case to the routes of an agent, and checks all that the agent must guarantee for what it has accepted: the servers store it,
/// the agent starts from it again, and it can be deregistered. No check runs.
/// </summary>
internal sealed class RegistrationTrial : IAsyncDisposable, ICheckRunner
{
    private const string NodeName = "agent";

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-registrations-").FullName;
    private readonly ManualTime _time = new();
    private readonly RecordingLogger _logger = new();
    private readonly LoneServer _server;
    private readonly LocalState _state;
    private readonly AntiEntropy _sync;
    private readonly LocalRegistry _registry;
    private readonly ApiRouter _router;

    private RegistrationTrial(LoneServer server)
    {
        _server = server;
        _state = NewState();
        _state.SetNode(new NodeInfo { Id = string.Empty, Name = NodeName, Address = "127.0.0.2" });
        var catalog = new CatalogSync(server.Api, static () => new ApiSource(NodeName, "dc1", string.Empty), _logger)
        {
            FindRefusalAsync = static _ => ValueTask.FromResult<string?>(null),
        };
        var tokens = new FakeTokens { Agent = LoneServer.ManagementToken, Default = LoneServer.ManagementToken };
        _sync = new AntiEntropy(_state, catalog, tokens, static _ => TimeSpan.Zero, _time, _logger);
        _registry = NewRegistry(_state);
        DataGauge data = new MemoryBudget(new FakeHeap(LoneServer.HeapBytes), TimeProvider.System).Data;
        _router = new ApiRouter(new LocalServiceEndpoints(_registry, _sync, data, NodeName).Routes());
    }

    /// <summary>Only the declarations of these routes are used, so their handlers need no agent.</summary>
    public static IReadOnlyList<DeclaredExample> Examples { get; } =
        DeclaredExample.Of(new LocalWriteEndpoints(registry: null!, sync: null!, data: null!, NodeName).Routes());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <returns>Null if the agent has accepted the request, and otherwise its response.</returns>
    public static async Task<Reply?> RunAsync(StartingState start, RequestCase generated)
    {
        await using LoneServer server = await LoneServer.StartAsync(start.State);
        await using var trial = new RegistrationTrial(server);
        return await trial.RunAsync(generated);
    }

    public async ValueTask DisposeAsync()
    {
        await _sync.DisposeAsync();
        await _registry.FlushAsync();
        _state.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    void ICheckRunner.Start(string checkId, CheckDefinitionRecord definition, string token) =>
        Assert.Equal(CheckKind.Ttl, definition.KindToRun());

    void ICheckRunner.Stop(string checkId)
    {
        // Nothing runs.
    }

    string? ICheckRunner.ReportTtl(string checkId, string status, string output) =>
        _state.UpdateCheck(checkId, status, output) ? output : null;

    private static string[] IdsOf(LocalSnapshot local) => [.. local.Services.Keys, .. local.Checks.Keys];

    private async Task<Reply?> RunAsync(RequestCase generated)
    {
        _sync.Start();
        await _sync.FirstFullSync.InTimeAsync();
        var script = new RequestScript(number: 1, StartingState.Holder, (_, request) => SendAsync(request));
        Exchange exchange = await script.RunAsync(generated);
        if (!exchange.Reply.IsAccepted)
        {
            return exchange.Reply;
        }

        AssertSynced();
        StateChecks.AssertRestores(_server.State);
        await AssertRestartsAsync();
        foreach (string kind in (string[])["service", "check"])
        {
            Assert.Equal(200, (await SendAsync(new GeneratedRequest("GET", $"/v1/agent/{kind}s", []))).Status);
            foreach (string id in (kind == "service" ? _state.Current.Services.Keys : _state.Current.Checks.Keys).Take(10))
            {
                Reply reply = await SendAsync(new GeneratedRequest("PUT", $"/v1/agent/{kind}/deregister/{Uri.EscapeDataString(id)}", []));
                Assert.True(reply.IsAccepted && !IdsOf(_state.Current).Contains(id), $"deregistering {Reply.Shorten(id)} gets {reply}");
            }
        }

        AssertSynced();
        return null;
    }

    private void AssertSynced()
    {
        string[] stored =
        [
            .. _server.State.NodeServices(NodeName).Services.Select(service => service.Id),
            .. _server.State.ChecksOfNode(NodeName).Checks.Select(check => check.CheckId),
        ];
        string[] own = IdsOf(_state.Current);
        string[] different = [.. stored.Except(own), .. own.Except(stored)];
        Assert.True(different.Length == 0, $"{different.Length} IDs are not in sync: {_logger.Lines.LastOrDefault()}");
    }

    private async Task AssertRestartsAsync()
    {
        await _registry.FlushAsync();
        using LocalState restarted = NewState();
        NewRegistry(restarted).Restore();

        LocalSnapshot before = _state.Current;
        Assert.True(IdsOf(before).SequenceEqual(IdsOf(restarted.Current)), $"a restart loses IDs: {_logger.Lines.LastOrDefault()}");
    }

    private async Task<Reply> SendAsync(GeneratedRequest generated)
    {
        ApiRequest request = LoneServer.ToRequest(generated, new ApiSource(NodeName, "dc1", string.Empty));
        ApiRoute? route = _router.Find(request.Path, out string argument);
        if (route is null || generated.Body.Length > route.BodyBytesMax)
        {
            return new Reply(400, "the HTTP port refuses it");
        }

        request.Argument = argument;
        request.Authorizer = K8sConsul.Acl.Authorizer.Unlimited;
        try
        {
            using ApiResponse response = await route.Find(request.Method)!.RunAsync(request, Stop).InTimeAsync();
            return await LoneServer.ToReplyAsync(response);
        }
        catch (ApiRefusedException refused)
        {
            return new Reply(refused.Status, refused.Message);
        }
    }

    private LocalState NewState() => new(new LocalStateOptions(NodeName, TimeSpan.Zero), _time, static _ => TimeSpan.Zero);

    private LocalRegistry NewRegistry(LocalState state) => new(
        state,
        this,
        _sync,
        new RegistrationStore(_directory, _time, NullLogger.Instance),
        new RegistryOptions { FindPathMistake = ExactPaths.FindMistake },
        _time,
        _logger);
}
