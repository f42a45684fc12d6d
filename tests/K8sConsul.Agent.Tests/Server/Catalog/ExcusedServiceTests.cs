using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>The services without a healthy instance that are no outage: new ones, and those in maintenance.</summary>
public sealed class ExcusedServiceTests
{
    private readonly StoreLog _log = new();
    private readonly ManualTime _time = new();
    private readonly StartingServices _starting;
    private StateOrigin _origin;

    public ExcusedServiceTests() =>
        _starting = new StartingServices(_log.Store, () => new ReadFreshness { Origin = _origin }, _time);

    [Fact]
    public void A_new_service_starts_until_its_grace_ends_however_often_it_registers()
    {
        Assert.Empty(_starting.Read());
        Register("n1", "critical");
        Assert.Equal(["web"], _starting.Read());

        _time.Advance(StartingServices.Grace / 2);
        Deregister("n1");
        Register("n2", "critical");
        Assert.Equal(["web"], _starting.Read());

        _time.Advance(StartingServices.Grace / 2);
        Assert.Empty(_starting.Read());
        Deregister("n2");
        Register("n3", "critical");
        Assert.Empty(_starting.Read());

        Deregister("n3");
        _time.Advance(StartingServices.Memory);
        Register("n4", "critical");
        Assert.Equal(["web"], _starting.Read());
    }

    [Theory]
    [InlineData("passing")]
    [InlineData("warning")]
    public void A_service_that_has_been_healthy_is_down_at_once(string status)
    {
        Assert.Empty(_starting.Read());
        Register("n1", "critical");
        Assert.Single(_starting.Read());
        Register("n1", status);
        Assert.Empty(_starting.Read());

        Register("n1", "critical");
        Register("n2", "critical");
        Assert.Empty(_starting.Read());
    }

    [Theory]
    [InlineData("passing", true)]
    [InlineData("passing", false)]
    [InlineData("critical", false)]
    public void A_service_whose_instances_are_all_replaced_is_not_new(string status, bool isSeenAbsent)
    {
        Register("n1", status);
        Assert.Empty(_starting.Read());

        _log.Apply(new DeregisterCommand("n1", "web", string.Empty));
        if (isSeenAbsent)
        {
            Assert.Empty(_starting.Read());
        }

        Register("n2", "critical");
        Assert.Empty(_starting.Read());
    }

    [Fact]
    public void A_new_service_is_not_excused_for_the_failure_of_its_node()
    {
        Assert.Empty(_starting.Read());
        AddCritical("n1", "disk", "");
        Register("n1", "passing");

        Assert.Empty(_starting.Read());
    }

    [Fact]
    public async Task The_loop_notes_a_healthy_service_that_nobody_reads()
    {
        using var stop = new CancellationTokenSource();
        Task running = _starting.RunAsync(stop.Token);
        Register("n1", "passing");
        _time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync(() => _time.Armed == 1, "the pass has ended");

        Register("n1", "critical");

        Assert.Empty(_starting.Read());
        await stop.CancelAsync();
        await running.InTimeAsync();
    }

    [Fact]
    public void A_restart_or_a_restore_excuses_no_service()
    {
        _origin = StateOrigin.Disk;
        Assert.Empty(_starting.Read());
        Register("n1", "critical");
        _origin = StateOrigin.Log;
        Assert.Empty(_starting.Read());

        var other = new StoreLog();
        other.Apply(Registration("n8", "db", "critical"));
        other.Apply(Registration("n9", "cache", "critical"));
        _log.Replace(other.Store.Current);
        Assert.Empty(_starting.Read());
    }

    [Theory]
    [InlineData("_service_maintenance:web", "web", true)]
    [InlineData("_node_maintenance", "", true)]
    [InlineData("serfHealth", "", false)]
    public void A_service_is_in_maintenance_if_all_its_instances_are(string secondCheck, string serviceId, bool expected)
    {
        Register("n1", "critical");
        Register("n2", "passing");
        AddCritical("n1", "_service_maintenance:web", "web");
        AddCritical("n1", "_node_maintenance", "");
        AddCritical("n2", secondCheck, serviceId);

        Assert.Equal(expected, Assert.Single(HealthTotals.OfServices(_log.Store.Current)).IsInMaintenance);
    }

    [Fact]
    public void A_sidecar_is_in_maintenance_with_its_instance()
    {
        Register("n1", "passing");
        RegisterCommand sidecar = Registration("n1", "web-proxy", "critical");
        var proxy = new ProxyRecord { DestinationServiceName = "web", DestinationServiceId = "web" };
        _log.Apply(sidecar with { Service = sidecar.Service! with { Kind = "connect-proxy", Port = 20000, Proxy = proxy } });
        AddCritical("n1", "_service_maintenance:web", "web");

        Assert.Equal([true, true], HealthTotals.OfServices(_log.Store.Current).Select(static totals => totals.IsInMaintenance));
    }

    private static RegisterCommand Registration(string node, string service, string status) => new()
    {
        Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
        Service = new ServiceRecord { Node = node, Id = service, Service = service },
        Checks = [new CheckRecord { Node = node, CheckId = service, ServiceId = service, Status = status }],
    };

    private void Register(string node, string status) => _log.Apply(Registration(node, "web", status));

    private void Deregister(string node)
    {
        _log.Apply(new DeregisterCommand(node, "web", string.Empty));
        _starting.Read();
    }

    private void AddCritical(string node, string checkId, string serviceId) => _log.Apply(new RegisterCommand
    {
        Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
        Checks = [new CheckRecord { Node = node, CheckId = checkId, ServiceId = serviceId, Status = "critical" }],
    });
}
