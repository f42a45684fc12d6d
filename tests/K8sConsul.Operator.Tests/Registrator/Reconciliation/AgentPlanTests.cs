using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Tests.Reconciliation;

/// <summary>The writes that make an agent equal to what is wanted, and no others.</summary>
public sealed class AgentPlanTests
{
    private readonly FakeAgent _agent = new();

    [Fact]
    public void What_is_as_wanted_is_not_written_again()
    {
        DesiredService web = Service("web");
        Assert.Equal(["Register web: new"], Reconcile(web));
        Assert.Empty(Reconcile(web));
    }

    [Fact]
    public void What_is_gone_leaves_before_what_is_new_comes()
    {
        Reconcile(Service("old"));
        Assert.Equal(["Deregister old: owner-old no longer has this service", "Register new: new"], Reconcile(Service("new")));
    }

    [Fact]
    public void Services_of_others_are_left_alone()
    {
        _agent.Register(new ServiceRegistration { ID = "theirs", Name = "theirs" });
        Assert.Empty(Reconcile());
        Assert.Equal(["Refused theirs: somebody else has registered a service with this ID"], Reconcile(Service("theirs")));
    }

    [Fact]
    public void Of_two_services_with_one_id_the_first_is_registered()
    {
        DesiredService other = Service("web", owner: "other");
        Assert.Equal(["Register web: new", "Refused web: owner-web has a service with this ID"], Reconcile(Service("web"), other));
        Assert.Equal("owner-web", _agent.State.Services["web"].Meta!["owner"]);
    }

    [Fact]
    public void Every_visible_difference_is_repaired()
    {
        Dictionary<string, Action<ServiceRegistration>> changes = new(StringComparer.Ordinal)
        {
            ["name was web"] = service => service.Name = "other",
            ["address was 10.0.0.1:80"] = service => service.Port = 81,
            ["other tags"] = service => service.Tags = ["b"],
            ["other metadata"] = service => service.Meta!["x"] = "y",
            ["other weights"] = service => service.Weights = new ServiceWeights { Passing = 5 },
            ["other tagged addresses"] = service => service.TaggedAddresses = new(StringComparer.Ordinal) { ["wan"] = new ServiceAddress { Address = "1.2.3.4" } },
            ["no check service:web:x"] = service => service.Checks = [new CheckRegistration { CheckID = "service:web:x", TTL = "5s" }],
        };
        foreach ((string reason, Action<ServiceRegistration> change) in changes)
        {
            _agent.Forget();
            Reconcile(Service("web"));
            DesiredService changed = Service("web");
            change(changed.Registration);
            Assert.Equal([$"Register web: {reason}"], Reconcile(changed));
            Assert.Empty(Reconcile(changed));
        }
    }

    [Fact]
    public void Tags_that_others_may_override_are_theirs()
    {
        DesiredService web = Service("web");
        web.Registration.EnableTagOverride = true;
        Reconcile(web);
        web.Registration.Tags = ["mine"];
        Assert.Empty(Reconcile(web));
    }

    [Fact]
    public void A_check_that_is_no_longer_wanted_goes_and_those_of_others_stay()
    {
        DesiredService web = Service("web");
        web.Registration.Checks = [new CheckRegistration { CheckID = "service:web:http", TTL = "5s" }];
        Reconcile(web);
        _agent.AddCheck("_service_maintenance:web", "web");
        Assert.Equal(["DropCheck web: no longer wanted"], Reconcile(Service("web")));
        Assert.Equal(["_service_maintenance:web"], _agent.State.Checks.Keys);
    }

    [Fact]
    public void A_reported_status_is_written_when_it_changes()
    {
        Reconcile(Service("web", HealthCheck.Critical));
        Assert.Equal(["Report web: critical before"], Reconcile(Service("web", HealthCheck.Passing)));
        Assert.Empty(Reconcile(Service("web", HealthCheck.Passing)));
    }

    [Fact]
    public void A_service_that_starts_passing_waits_for_that_and_then_stays()
    {
        Assert.Empty(Reconcile(Service("web", HealthCheck.Critical) with { StartsPassing = true }));
        Assert.Equal(["Register web: new"], Reconcile(Service("web", HealthCheck.Passing) with { StartsPassing = true }));
        Assert.Equal(["Report web: passing before"], Reconcile(Service("web", HealthCheck.Critical) with { StartsPassing = true }));
    }

    [Fact]
    public void The_services_of_a_kept_owner_stay_as_they_are()
    {
        Reconcile(Service("web"));
        var desired = new DesiredState { Ownership = new ByMeta(), KeptOwners = new HashSet<string>(StringComparer.Ordinal) { "owner-web" } };
        Assert.Empty(AgentPlan.Make(desired, _agent.State));
    }

    private List<string> Reconcile(params DesiredService[] services)
    {
        IReadOnlyList<AgentWrite> writes = AgentPlan.Make(new DesiredState { Ownership = new ByMeta(), Services = services }, _agent.State);
        foreach (AgentWrite write in writes.Where(write => write is not Refused))
        {
            _agent.Apply(write);
        }

        return [.. writes.Select(write => $"{write.GetType().Name} {write.ServiceId}: {write.Reason}")];
    }

    private static DesiredService Service(string id, string? status = null, string? owner = null)
    {
        owner ??= "owner-" + id;
        ReportedCheck? report = status is null ? null : new ReportedCheck("ready/" + id, status, string.Empty);
        return new DesiredService(owner, new ServiceRegistration
        {
            ID = id,
            Name = id,
            Address = "10.0.0.1",
            Port = 80,
            Tags = ["a"],
            Meta = new Dictionary<string, string>(StringComparer.Ordinal) { ["owner"] = owner },
            Checks = report is null ? null : [new CheckRegistration { CheckID = report.CheckId, TTL = "1h", Status = status }],
        }, report);
    }

    private sealed class ByMeta : IOwnership
    {
        public string? OwnerOf(AgentService service) => service.Meta?.GetValueOrDefault("owner");

        public bool MayTakeOver(AgentService service, DesiredService claim) => false;
    }
}
