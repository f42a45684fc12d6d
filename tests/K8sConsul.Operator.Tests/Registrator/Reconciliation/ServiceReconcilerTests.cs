using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Reconciliation;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Registrator.Tests.Reconciliation;

/// <summary>The loop that carries plans out.</summary>
public sealed class ServiceReconcilerTests
{
    private static readonly TimeSpan WaitTimeout = Eventually.Timeout;

    [Fact]
    public async Task Nothing_is_removed_before_the_source_has_listed_everything()
    {
        var agent = new FakeAgent();
        agent.Register(Registration("old"));
        var source = new FakeSource();
        await using Running _ = Run(source, agent);
        await source.Asked.WaitAsync(WaitTimeout);
        Assert.Empty(agent.Written);
        source.Want("new");
        await agent.UntilAsync(() => agent.Written.Count == 2, WaitTimeout);
        Assert.Equal(["Deregister old", "Register new"], agent.Written.Select(write => $"{write.GetType().Name} {write.ServiceId}"));
    }

    [Fact]
    public async Task A_write_that_fails_is_tried_again_and_holds_up_no_other()
    {
        int refusals = 0;
        var agent = new FakeAgent();
        agent.Fails = write => write.ServiceId == "a" && refusals++ < 2 ? "not now" : null;
        var source = new FakeSource();
        source.Want("a", "b");
        await PassUntilSyncedAsync(source, agent);
        Assert.Equal(["b", "a"], agent.Written.Select(write => write.ServiceId));
    }

    [Fact]
    public async Task A_service_that_is_always_refused_does_not_keep_the_agent_waiting()
    {
        var agent = new FakeAgent { Fails = write => write.ServiceId == "a" ? "invalid" : null };
        var source = new FakeSource();
        source.Want("a", "b");
        await PassUntilSyncedAsync(source, agent);
        Assert.Equal(["b"], agent.State.Services.Keys);
    }

    [Fact]
    public async Task While_the_catalog_cannot_be_read_only_services_with_a_duplicate_id_wait()
    {
        var agent = new FakeAgent();
        var source = new FakeSource();
        source.Want("a", "A", "b");
        var keeper = new ServiceReconciler(source, agent, new FakeTimeProvider(), NullLogger.Instance) { Catalog = new Unreachable() };
        await keeper.TryPassAsync(TestContext.Current.CancellationToken);
        Assert.Equal(["b"], agent.State.Services.Keys);
        Assert.NotNull(keeper.Trouble);
    }

    [Fact]
    public async Task A_write_that_throws_anything_holds_up_no_other()
    {
        var agent = new FakeAgent { Fails = write => write.ServiceId == "a" ? throw new FormatException("odd") : null };
        var source = new FakeSource();
        source.Want("a", "b");
        var keeper = new ServiceReconciler(source, agent, new FakeTimeProvider(), NullLogger.Instance);

        await keeper.TryPassAsync(TestContext.Current.CancellationToken);

        Assert.Equal(["b"], agent.State.Services.Keys);
        Assert.Equal("Register a: odd", Assert.Single(keeper.Jobs.Read().Jobs).Error);
    }

    [Fact]
    public async Task An_old_list_is_kept_and_reported_as_a_failure()
    {
        var agent = new FakeAgent();
        var source = new FakeSource { Failure = "no API server" };
        source.Want("a");
        var keeper = new ServiceReconciler(source, agent, new FakeTimeProvider(), NullLogger.Instance);
        var stop = new CancellationTokenSource();
        await using var running = new Running(stop, keeper.RunAsync(TestLoops.Owner(), stop.Token));
        await agent.UntilAsync(() => agent.Written.Count == 1, WaitTimeout);

        JobReport failing = Assert.Single(keeper.Jobs.Read().Jobs);
        Assert.Equal(("registrator-source", "no API server", "no API server"), (failing.Name, failing.Error, keeper.Trouble));

        source.Failure = null;
        Assert.Empty(keeper.Jobs.Read().Jobs);
    }

    [Fact]
    public async Task A_write_that_keeps_failing_is_reported_also_between_its_attempts()
    {
        var agent = new FakeAgent { Fails = _ => "no response" };
        var source = new FakeSource();
        source.Want("a");
        var time = new FakeTimeProvider();
        var keeper = new ServiceReconciler(source, agent, time, NullLogger.Instance);
        await keeper.TryPassAsync(TestContext.Current.CancellationToken);
        await keeper.TryPassAsync(TestContext.Current.CancellationToken);
        Assert.Equal("Register a: no response", Assert.Single(keeper.Jobs.Read().Jobs).Error);

        agent.Fails = _ => null;
        time.Advance(TimeSpan.FromSeconds(1));
        await keeper.TryPassAsync(TestContext.Current.CancellationToken);
        Assert.Empty(keeper.Jobs.Read().Jobs);
    }

    [Fact]
    public async Task A_pass_that_hangs_is_reported()
    {
        var source = new FakeSource();
        source.Want();
        var time = new FakeTimeProvider();
        var released = new TaskCompletionSource();
        var keeper = new ServiceReconciler(source, new FakeAgent(), time, NullLogger.Instance)
        {
            Jobs = new JobBoard(time),
            OnSynced = _ => released.Task,
        };
        Task pass = keeper.TryPassAsync(TestContext.Current.CancellationToken);
        Assert.Empty(keeper.Jobs.Read().Jobs);

        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal("registration", Assert.Single(keeper.Jobs.Read().Jobs).Name);

        released.SetResult();
        await pass;
        Assert.Empty(keeper.Jobs.Read().Jobs);
    }

    [Fact]
    [FullTier(Part.Controllers)]
    public async Task An_agent_that_knows_no_locality_gets_the_service_without_it()
    {
        string folder = Directory.CreateTempSubdirectory("k8sconsul-registrator-").FullName;
        await using (var consul = new AgentProcess("old", folder, "-server", "-bootstrap") { Executable = RealConsulProgram.Locate() })
        {
            await consul.StartWithLeaderAsync();
            using ConsulClient client = ConsulClient.TryCreate(new() { Address = $"127.0.0.1:{consul.HttpPort}" }, out _)!;
            var agent = new HttpAgent(client, TimeProvider.System);
            var source = new FakeSource();
            source.Want("a");
            source.Read(default)!.Services[0].Registration.Locality = new Locality { Zone = "z" };

            await PassUntilSyncedAsync(source, agent);

            Assert.Equal(["a"], (await agent.ReadAsync(TestContext.Current.CancellationToken)).Services.Keys);
        }

        Directory.Delete(folder, recursive: true);
    }

    private static async Task PassUntilSyncedAsync(FakeSource source, IAgent agent)
    {
        var time = new FakeTimeProvider();
        bool isSynced = false;
        var keeper = new ServiceReconciler(source, agent, time, NullLogger.Instance) { OnSynced = _ => Task.FromResult(isSynced = true) };
        for (int pass = 0; !isSynced; pass++)
        {
            Assert.InRange(pass, 0, 10);
            time.Advance(await keeper.TryPassAsync(TestContext.Current.CancellationToken));
        }
    }

    private static Running Run(FakeSource source, FakeAgent agent)
    {
        var stop = new CancellationTokenSource();
        var keeper = new ServiceReconciler(source, agent, new FakeTimeProvider(), NullLogger.Instance);
        return new Running(stop, keeper.RunAsync(TestLoops.Owner(), stop.Token));
    }

    private static ServiceRegistration Registration(string id) =>
        new() { ID = id, Name = id, Meta = new Dictionary<string, string>(StringComparer.Ordinal) { ["owner"] = id } };

    private sealed class Running(CancellationTokenSource stop, Task work) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await stop.CancelAsync();
            await work;
            stop.Dispose();
        }
    }

    private sealed class Unreachable : IAgent
    {
        public Task<AgentState> ReadAsync(CancellationToken stop) => throw new ConsulException("No known Consul servers");

        public Task WriteAsync(AgentWrite write, CancellationToken stop) => ReadAsync(stop);
    }

    private sealed class FakeSource : IServiceSource, IOwnership
    {
        private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private volatile DesiredState? _desired;
        private volatile Action _changed = () => { };

        public Task Asked => _asked.Task;

        public string? Failure { get; set; }

        public void Want(params string[] ids)
        {
            _desired = new DesiredState { Ownership = this, Services = [.. ids.Select(id => new DesiredService(id, Registration(id)))] };
            _changed();
        }

        public DesiredState? Read(DateTimeOffset now)
        {
            _asked.TrySetResult();
            return _desired;
        }

        public IEnumerable<Loop> Follow(Action changed)
        {
            _changed = changed;
            return [];
        }

        public string? OwnerOf(AgentService service) => service.Meta?.GetValueOrDefault("owner");

        public bool MayTakeOver(AgentService service, DesiredService claim) => false;
    }
}
