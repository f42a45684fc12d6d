using System.Collections.Immutable;
using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Containers;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Registrator.Tests.Reconciliation;

namespace K8sConsul.Registrator.Tests.Containers;

/// <summary>Which services stay and which go, for containers in every state and for services of others.</summary>
public sealed class ContainerSetTests
{
    private static readonly ContainerHost Host = new("host1", "10.0.0.9", "ENGINE");

    private readonly FakeAgent _agent = new();

    [Theory]
    [InlineData(0, false, "")]
    [InlineData(1, false, "")]
    [InlineData(0, true, "")]
    [InlineData(137, true, "")]
    [InlineData(1, true, "host1:web:80")]
    public void A_container_that_failed_keeps_its_services_if_that_is_asked_for(int exitCode, bool keepFailed, string expected)
    {
        var options = new ContainerOptions { KeepFailed = keepFailed };
        Reconcile(options, Web());
        Reconcile(options, Web() with { Status = ContainerStatus.Stopped, ExitCode = exitCode, Bindings = new Dictionary<ContainerPort, HostBinding?>() });
        Assert.Equal(expected, string.Join(' ', _agent.State.Services.Keys));
        Reconcile(options);
        Assert.Empty(_agent.State.Services);
    }

    [Fact]
    public void Services_of_other_hosts_and_other_programs_stay()
    {
        Register("web", []);
        Register("host2:web:80", new(StringComparer.Ordinal) { ["managed-by"] = "consul-registrator", ["docker-engine"] = "OTHER", ["container-id"] = "x" });
        Reconcile(new ContainerOptions { Cleanup = true });
        Assert.Equal(["host2:web:80", "web"], _agent.State.Services.Keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(false, "host1:gone:53:udp host1:gone:80 host1:web:80 host2:gone:80")]
    [InlineData(true, "host1:web:80 host2:gone:80")]
    public void What_the_former_program_left_goes_with_cleanup(bool cleanup, string expected)
    {
        foreach (string id in new[] { "host1:web:80", "host1:gone:80", "host1:gone:53:udp", "host2:gone:80" })
        {
            Register(id, []);
        }

        Reconcile(new ContainerOptions { Cleanup = cleanup }, Web());
        Assert.Equal(expected, string.Join(' ', _agent.State.Services.Keys.Order(StringComparer.Ordinal)));
        Assert.Equal("ENGINE", _agent.State.Services["host1:web:80"].Meta!["docker-engine"]);
    }

    [Fact]
    public void Nothing_is_removed_that_may_belong_to_a_container_that_was_not_inspected()
    {
        Container sidecar = Web() with { Id = "c2", Name = "sidecar", NetworkMode = "container:c1" };
        Reconcile(new ContainerOptions(), Web(), sidecar);
        Register("host1:web:443", []);
        ImmutableSortedDictionary<string, Container?> containers = ImmutableSortedDictionary.Create<string, Container?>(StringComparer.Ordinal)
            .Add("c1", null)
            .Add("c2", sidecar);

        DesiredState desired = ContainerSet.Desired(containers, Host, new ContainerOptions { Cleanup = true }, TestHost.Guard);
        Assert.Empty(AgentPlan.Make(desired, _agent.State));
    }

    [Fact]
    public void A_container_that_waits_for_its_restart_has_no_services()
    {
        Reconcile(new ContainerOptions(), Web());
        Container crashed = Inspected.ToContainer(new() { ID = "c1", Name = "/web", State = new() { Running = true, Restarting = true } });
        Reconcile(new ContainerOptions(), Web() with { Status = crashed.Status });
        Assert.Empty(_agent.State.Services);
    }

    [Theory]
    [InlineData("db", "db", "10.0.0.9", 8080, true)]
    [InlineData("DB", "db", "10.0.0.9", 5432, false)]
    [InlineData("db", "db", "10.0.0.1", 8080, false)]
    [InlineData("db", "other", "10.0.0.9", 8080, false)]
    [InlineData("host1:shop.db:5432", "db", "10.0.0.1", 5432, false)]
    public void A_chosen_ID_takes_over_only_a_service_that_leads_to_the_container(
        string id, string name, string address, int port, bool isTakenOver)
    {
        _agent.Register(new ServiceRegistration { ID = id, Name = name, Address = address, Port = port });

        Reconcile(new ContainerOptions(), Web() with { Environment = [$"SERVICE_ID={id.ToLowerInvariant()}", "SERVICE_NAME=db"] });

        AgentService service = Assert.Single(_agent.State.Services.Values);
        Assert.Equal((name, address, port), (service.Service, service.Address, service.Port));
        Assert.Equal(isTakenOver, service.Meta?.ContainsKey("container-id") == true);
    }

    [Fact]
    public void A_chosen_ID_cannot_replace_the_check_of_another_service()
    {
        Register("db", []);
        _agent.AddCheck("service:db:1", "db");

        Reconcile(new ContainerOptions(), Web() with { Environment = ["SERVICE_ID=db:1", "SERVICE_CHECK_TTL=10s"] });

        Assert.Equal(["db"], _agent.State.Services.Keys);
        Assert.Equal("db", _agent.State.Checks["service:db:1"].ServiceID);
    }

    [Fact]
    public void A_container_gets_its_generated_ID_back_from_one_that_chose_it_first()
    {
        Container other = Web() with { Id = "c0", Name = "other", Environment = ["SERVICE_ID=host1:web:80"] };
        Reconcile(new ContainerOptions(), other);

        Reconcile(new ContainerOptions(), other, Web());

        Assert.Equal("c1", _agent.State.Services["host1:web:80"].Meta!["container-id"]);
    }

    [Theory]
    [InlineData("SERVICE_PASSWORD", false)]
    [InlineData("SERVICE_80_DB_PASSWORD", false)]
    [InlineData("SERVICE_PASSWORD_POSTGRES", false)]
    [InlineData("SERVICE_ROLE_KEY", false)]
    [InlineData("SERVICE_apikey", false)]
    [InlineData("SERVICE_80_KEY", false)]
    [InlineData("SERVICE_TOKEN", false)]
    [InlineData("SERVICE_REGION", true)]
    [InlineData("SERVICE_SHARD_KEY", true)]
    [InlineData("SERVICE_PASSIVE", true)]
    public void A_secret_becomes_metadata_only_from_a_label(string name, bool isPublished)
    {
        Reconcile(new ContainerOptions(), Web() with { Environment = [name + "=value"] });
        Assert.Equal(isPublished, _agent.State.Services["host1:web:80"].Meta!.ContainsValue("value"));

        Reconcile(new ContainerOptions(), Web() with { Labels = new Dictionary<string, string> { [name] = "value" } });
        Assert.Contains("value", _agent.State.Services["host1:web:80"].Meta!.Values);
    }

    private static Container Web() => new()
    {
        Id = "c1",
        Name = "web",
        Image = "nginx",
        NetworkMode = "bridge",
        Bindings = new Dictionary<ContainerPort, HostBinding?> { [new(80, "tcp")] = new("0.0.0.0", 8080) },
    };

    private void Register(string id, Dictionary<string, string> meta) => _agent.Register(new ServiceRegistration { ID = id, Name = "old", Meta = meta });

    private void Reconcile(ContainerOptions options, params Container[] containers)
    {
        DesiredState desired = ContainerSet.Desired(
            containers.ToImmutableSortedDictionary(container => container.Id, Container? (container) => container, StringComparer.Ordinal),
            Host,
            options,
            TestHost.Guard);
        foreach (AgentWrite write in AgentPlan.Make(desired, _agent.State))
        {
            _agent.Apply(write);
        }
    }
}
