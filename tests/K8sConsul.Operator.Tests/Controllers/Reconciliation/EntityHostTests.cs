using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Controllers.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Reconciliation;

/// <summary>Host, informer and API client together, with a server that keeps objects as Kubernetes does.</summary>
public sealed class EntityHostTests : IAsyncLifetime
{
    private const string Services = "api/v1/namespaces/default/services";
    private const string A = Services + "/a";

    private static readonly TimeSpan Resynchronisation = TimeSpan.FromMinutes(5);

    private readonly TimerSpy _time = new();
    private readonly TestController _controller = new();
    private readonly CancellationTokenSource _stop = new();
    private FakeApiServer _server = null!;
    private KubeApi _api = null!;
    private Informer<V1Service> _informer = null!;
    private EntityHost<V1Service> _host = null!;
    private Task _running = Task.CompletedTask;

    public async ValueTask InitializeAsync()
    {
        _server = await FakeApiServer.StartAsync();
        _api = _server.Connect("host");
        var source = new KubeSource<V1Service>(_api, KubeResources.Services, TestServices.Namespace, Selection.All, new Random(1));
        _informer = new Informer<V1Service>(source, _time, NullLogger.Instance);
        _host = new EntityHost<V1Service>(
            _api, KubeResources.Services, _informer, _controller, _controller, _time, NullLogger.Instance, new NoJitter());
        _server.Store.Handle("POST", Services, """{"metadata":{"name":"a","namespace":"default"},"spec":{"clusterIP":"None"}}""");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.WaitAsync(Eventually.Timeout);
        _host.Dispose();
        _api.Dispose();
        _stop.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task The_finalizer_is_set_before_the_controller_makes_anything()
    {
        string? finalizers = null;
        _controller.OnReconcile = _ =>
        {
            finalizers = FinalizersOf(_server.Store.Read(A));
            return null;
        };
        _server.Store.Handle("PATCH", A, """{"metadata":{"finalizers":["somebody.else/s"]}}""");
        await StartAndRestAsync();
        Assert.Equal("somebody.else/s k8sconsul.io/test", finalizers);
    }

    [Fact]
    public async Task A_deleted_entity_stays_until_it_is_cleaned_up()
    {
        var pause = TimeSpan.FromSeconds(7);
        _controller.OnFinalize = _ => pause;
        await StartAndRestAsync();
        _server.Store.Handle("DELETE", A);
        Assert.Equal("finalize a", await _controller.NextCallAsync());
        await _time.UntilArmedAsync(pause);
        Assert.NotNull(_server.Store.Read(A));
        _controller.OnFinalize = _ => null;
        _time.Advance(pause);
        Assert.Equal("finalize a", await _controller.NextCallAsync());
        await _server.Store.UntilAsync(A, found => found is null);
    }

    [Theory]
    [InlineData("""{"status":{"loadBalancer":{"ingress":[{"ip":"10.0.0.1"}]}}}""", false)]
    [InlineData("""{"metadata":{"finalizers":["k8sconsul.io/test","somebody.else/s"]}}""", false)]
    [InlineData("""{"spec":{"clusterIP":"10.0.0.2"}}""", true)]
    [InlineData("""{"metadata":{"labels":{"a":"b"}}}""", true)]
    [InlineData("""{"metadata":{"annotations":{"a":"b"}}}""", true)]
    public async Task A_change_wakes_the_controller_unless_only_the_status_changed(string patch, bool isWoken)
    {
        await StartAndRestAsync();

        // Called after the host, which has then decided.
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _informer.Changed += _ => told.TrySetResult();
        _server.Store.Handle("PATCH", A, patch);
        await told.Task.WaitAsync(Eventually.Timeout);
        if (isWoken)
        {
            Assert.Equal("reconcile a", await _controller.NextCallAsync());
        }
        else
        {
            // An entity that is woken loses the timer that would wake it.
            Assert.True(_time.IsArmed(Resynchronisation));
        }
    }

    [Fact]
    public async Task A_failure_is_tried_again_after_a_growing_pause_and_holds_up_no_other_entity()
    {
        _controller.OnReconcile = entity => entity.Metadata.Name == "a" ? throw new InvalidOperationException("not yet") : null;
        await StartAsync();
        foreach (double pause in new[] { 0.2, 0.4, 0.8 })
        {
            await _time.UntilArmedAsync(TimeSpan.FromSeconds(pause));
            _time.Advance(TimeSpan.FromSeconds(pause));
            Assert.Equal("reconcile a", await _controller.NextCallAsync());
        }

        _server.Store.Handle("POST", Services, """{"metadata":{"name":"b","namespace":"default"}}""");
        Assert.Equal("reconcile b", await _controller.NextCallAsync());
    }

    [Fact]
    public async Task An_entity_is_looked_at_again_when_its_parts_change_and_from_time_to_time()
    {
        await StartAndRestAsync();
        _host.Wake(new ObjectKey("default", "a"));
        Assert.Equal("reconcile a", await _controller.NextCallAsync());
        await _time.UntilArmedAsync(Resynchronisation);
        _time.Advance(Resynchronisation);
        Assert.Equal("reconcile a", await _controller.NextCallAsync());
    }

    [Fact]
    public async Task A_delay_that_no_timer_can_hold_is_cut_to_the_resync_interval()
    {
        _controller.OnReconcile = _ => TimeSpan.FromDays(365);
        await StartAndRestAsync();
        _time.Advance(Resynchronisation);
        Assert.Equal("reconcile a", await _controller.NextCallAsync());
    }

    [Fact]
    public async Task Retry_After_of_the_API_server_delays_the_next_reconcile()
    {
        using KubeApi throttled = _server.Connect("throttled");
        _server.Faults["throttled"] = Fault.Refused;
        KubeApiException refused = await Assert.ThrowsAsync<KubeApiException>(() => throttled.VersionAsync(_stop.Token));
        _controller.OnReconcile = _ => throw refused;
        await StartAsync();
        await _time.UntilArmedAsync(TimeSpan.FromMilliseconds(7200));
    }

    [Fact]
    public async Task A_reported_failure_is_retried_without_backoff()
    {
        var delay = TimeSpan.FromSeconds(3);
        _controller.OnReconcile = _ => throw new ReportedFailureException("reported", delay);
        await StartAsync();
        await _time.UntilArmedAsync(delay);
        _time.Advance(delay);
        Assert.Equal("reconcile a", await _controller.NextCallAsync());
        await _time.UntilArmedAsync(delay);
    }

    private static string FinalizersOf(JsonNode? entity) => string.Join(' ', entity!["metadata"]!["finalizers"]!.AsArray());

    /// <summary>Ends with the first call, when the informer has heard of the entity's finalizer.</summary>
    private async Task StartAsync()
    {
        var known = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _informer.Changed += change =>
        {
            if (change.After?.Metadata.Finalizers?.Contains(_controller.Identifier) == true)
            {
                known.TrySetResult();
            }
        };
        _running = Task.WhenAll(_informer.RunAsync(_stop.Token), _host.RunAsync(TestLoops.Owner(), _stop.Token));
        Assert.Equal("reconcile a", await _controller.NextCallAsync());
        await known.Task.WaitAsync(Eventually.Timeout);
    }

    private async Task StartAndRestAsync()
    {
        await StartAsync();
        await _time.UntilArmedAsync(Resynchronisation);
    }
}
