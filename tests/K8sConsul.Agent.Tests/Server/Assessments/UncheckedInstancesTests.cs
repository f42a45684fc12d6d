using K8sConsul.Acl;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class UncheckedInstancesTests
{
    private readonly StateStore _store = new();
    private ulong _index;

    public UncheckedInstancesTests() => Register("with-agent", "api", CheckRecord.SerfHealthId, checkedService: "");

    [Theory]
    [InlineData("api", null, "", true)]
    [InlineData("api", "ping", "", false)]
    [InlineData("api", "http", "api", false)]
    [InlineData("database", null, "", false)]
    public void An_instance_is_reported_if_only_others_of_its_service_are_checked(string service, string? check, string of, bool isReported)
    {
        Register("by-hand", service, check, of);

        IEnumerable<FindingCase> cases = UncheckedInstances.Find(_store.Current, Authorizer.Unlimited).SelectMany(found => found.Cases);

        Assert.Equal(isReported ? "by-hand/api" : "", string.Join(' ', cases.Select(found => $"{found.Node}/{found.Service}")));
    }

    [Fact]
    public void Its_names_are_hidden_from_a_token_that_may_not_read_them()
    {
        Register("by-hand", "api", check: null, checkedService: "");

        PartFinding found = Assert.Single(UncheckedInstances.Find(_store.Current, Authorizer.Compile([], allowsByDefault: false, "r")));

        Assert.Equal((false, "", ""), (found.Degrades, found.Cases[0].Node, found.Cases[0].Service));
    }

    private void Register(string node, string service, string? check, string checkedService)
    {
        var command = new RegisterCommand
        {
            Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
            Service = new ServiceRecord { Node = node, Id = service, Service = service },
            Checks = check is null ? [] : [new CheckRecord { Node = node, CheckId = check, ServiceId = checkedService }],
        };
        _store.Apply(++_index, command);
        _store.Publish();
    }
}
