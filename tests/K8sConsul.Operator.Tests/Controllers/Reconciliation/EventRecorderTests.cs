using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Controllers.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Reconciliation;

public sealed class EventRecorderTests : IAsyncLifetime
{
    private const string Events = "api/v1/namespaces/default/events";

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 3, 1, 12, 0, 0, TimeSpan.Zero));
    private readonly V1Service _about = TestServices.Create("a");
    private FakeApiServer _server = null!;
    private KubeApi _api = null!;
    private EventRecorder _recorder = null!;

    private IEnumerable<string> Written => _server.Store.List(Events).Select(written => $"{written["reason"]} {written["count"]} {written["lastTimestamp"]}");

    public async ValueTask InitializeAsync()
    {
        _server = await FakeApiServer.StartAsync();
        _api = _server.Connect("recorder");
        _recorder = new EventRecorder(_api, "recorder", _time, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Repetitions_are_counted_and_after_a_longer_pause_written_anew()
    {
        await RecordAsync("Scaled");
        await RecordAsync("Scaled");
        await RecordAsync("Failed");
        _time.Advance(TimeSpan.FromMinutes(9));
        await RecordAsync("Scaled");
        Assert.Equal(["Scaled 3 2026-03-01T12:09:00Z", "Failed 1 2026-03-01T12:00:00Z"], Written);
        _time.Advance(TimeSpan.FromMinutes(10));
        await RecordAsync("Scaled");
        Assert.Equal(3, Written.Count());
        JsonNode first = _server.Store.List(Events)[0];
        Assert.Equal("a", (string?)first["involvedObject"]!["name"]);
        Assert.Equal("Warning", (string?)first["type"]);
    }

    [Fact]
    public async Task A_repetition_of_an_event_that_was_deleted_is_written_anew()
    {
        await RecordAsync("Scaled");
        _server.Store.Handle("DELETE", $"{Events}/{_server.Store.List(Events)[0]["metadata"]!["name"]}");
        Assert.Empty(Written);
        await RecordAsync("Scaled");
        Assert.Equal(["Scaled 1 2026-03-01T12:00:00Z"], Written);
    }

    [Fact]
    public async Task An_event_that_cannot_be_written_stops_nobody()
    {
        _server.Faults["recorder"] = Fault.Refused;
        await RecordAsync("Scaled");
        Assert.Empty(Written);
        _server.Faults["recorder"] = Fault.None;
        await RecordAsync("Scaled");
        Assert.Equal(["Scaled 1 2026-03-01T12:00:00Z"], Written);
    }

    private Task RecordAsync(string reason) => _recorder.RecordAsync(_about, reason, "text", isWarning: true, TestContext.Current.CancellationToken);
}
