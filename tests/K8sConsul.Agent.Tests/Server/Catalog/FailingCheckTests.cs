using System.Text.Json.Nodes;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>For how long a check has been failing, as the web UI reads it. A plus sign marks a minimum.</summary>
public sealed class FailingCheckTests : IAsyncDisposable
{
    private readonly StoreLog _log = new();
    private readonly ManualTime _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly FailureTimes _times;
    private Task _running = Task.CompletedTask;
    private StateOrigin _origin;

    public FailingCheckTests() => _times = new FailureTimes(_log.Store, () => new ReadFreshness { Origin = _origin }, _time);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.InTimeAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task The_time_counts_from_the_change_of_the_status_and_not_of_the_output()
    {
        Start();
        await AfterAsync(10, () => Register("web", "warning"));
        await AfterAsync(20, () => Register("web", "warning", output: "still slow"));
        Assert.Equal(["web warning 20"], await ReadAsync("service=web"));

        await AfterAsync(5, () => Register("web", "critical"));
        await AfterAsync(7, () => Register("db", "critical"));
        Assert.Equal(["db critical 0", "web critical 7"], await ReadAsync("node=n1"));

        await AfterAsync(3, () => Register("web", "passing"));
        Assert.Empty(await ReadAsync("service=web"));
        await AfterAsync(3, () => Register("web", "critical"));
        Assert.Equal(["db critical 6", "web critical 0"], await ReadAsync("node=n1"));
    }

    [Fact]
    public async Task A_check_that_is_registered_again_begins_anew()
    {
        Start();
        await AfterAsync(1, () => Register("web", "critical"));
        _time.Advance(TimeSpan.FromSeconds(30));
        _log.Apply(new DeregisterCommand("n1", "web", string.Empty));
        Register("web", "critical");
        Assert.Equal(["web critical 0"], await ReadAsync("service=web"));
    }

    [Fact]
    public async Task Failures_that_a_starting_server_finds_while_it_catches_up_have_a_minimum_age()
    {
        _origin = StateOrigin.Disk;
        Register("stored", "critical");
        Start();
        Register("replayed", "critical");
        _origin = StateOrigin.Log;
        _time.Advance(FailureTimes.Interval);
        await PassAsync();
        await AfterAsync(60, () => Register("new", "critical"));
        Assert.Equal(["new critical 0", "replayed critical 60+", "stored critical 61+"], await ReadAsync("node=n1"));
    }

    [Fact]
    public async Task Failures_in_a_restored_state_have_a_minimum_age()
    {
        var other = new StoreLog();
        other.Apply(Registration("web", "critical"));
        Start();
        await AfterAsync(10, () => _log.Replace(other.Store.Current));
        Assert.Equal(["web critical 0+"], await ReadAsync("service=web"));
    }

    [Fact]
    public async Task A_service_has_the_checks_of_its_node_and_its_sidecar_if_the_token_may_read_them()
    {
        Start();
        RegisterCommand sidecar = Registration("web-proxy", "critical");
        var proxy = new ProxyRecord { DestinationServiceName = "web", DestinationServiceId = "web" };
        _log.Apply(sidecar with { Service = sidecar.Service! with { Kind = "connect-proxy", Port = 20000, Proxy = proxy } });
        _log.Apply(sidecar with { Service = null, Checks = [new CheckRecord { Node = "n1", CheckId = "disk", Status = "warning" }] });
        Register("web", "passing");
        Register("db", "critical");
        Assert.Equal(["disk warning 0", "web-proxy critical 0"], await ReadAsync("service=web"));

        AclRule web = new(AclResource.Service, IsPrefix: false, "web", AclAccess.Read);
        AclRule node = new(AclResource.Node, IsPrefix: false, "n1", AclAccess.Read);
        Assert.Equal(["disk warning 0"], await ReadAsync("node=n1", Authorizer.Compile([web, node], allowsByDefault: false, "reader")));
        Assert.Empty(await ReadAsync("service=web", Authorizer.Compile([web], allowsByDefault: false, "reader")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("node=n1&service=web")]
    public async Task A_request_names_either_a_node_or_a_service(string query) =>
        await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync(query));

    private static RegisterCommand Registration(string service, string status, string output = "") => new()
    {
        Node = new NodeRecord { Node = "n1", Address = "10.0.0.1" },
        Service = new ServiceRecord { Node = "n1", Id = service, Service = service },
        Checks = [new CheckRecord { Node = "n1", CheckId = service, ServiceId = service, Status = status, Output = output }],
    };

    private static string TextOf(JsonNode? check) =>
        $"{check!["CheckID"]} {check["Status"]} {check["Seconds"]}{(check["IsMinimum"] is null ? string.Empty : "+")}";

    private void Register(string service, string status, string output = "") => _log.Apply(Registration(service, status, output));

    private void Start() => _running = _times.RunAsync(_stop.Token);

    /// <summary>Lets the time pass while the loop waits for a change, and then makes one.</summary>
    private async Task AfterAsync(int seconds, Action change)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        change();
        await PassAsync();
    }

    /// <summary>The loop arms its timer when a pass has ended.</summary>
    private Task PassAsync() => Eventually.TrueAsync(() => _time.Armed == 1, "the pass has ended");

    private async Task<string[]> ReadAsync(string query, Authorizer? rights = null)
    {
        ApiRequest request = TestServer.Request("GET", "/v1/internal/ui/failing-checks", query);
        request.Authorizer = rights ?? Authorizer.Unlimited;
        var endpoint = new FailingChecksEndpoint(_log.NewReader(), _times);
        using ApiResponse response = await endpoint.ReadAsync(request, TestContext.Current.CancellationToken);
        return [.. JsonNode.Parse(response.Body.Span)!.AsArray().Select(TextOf).Order(StringComparer.Ordinal)];
    }
}
