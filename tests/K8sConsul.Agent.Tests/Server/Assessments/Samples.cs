using System.Net;
using K8sConsul.Acl;
using K8sConsul.Gossip;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Server.Assessments;

/// <summary>Reports, members and tokens for the tests of findings.</summary>
internal static class Samples
{
    public static PartReport AgentWith(params JobReport[] jobs) => new(PartReport.Agent) { Jobs = jobs };

    public static PartReport Sidecar(string service, params TrafficRow[] traffic) =>
        new(ServiceKinds.Sidecar, service, service + "-proxy", Instance: "1") { Traffic = traffic };

    /// <summary>A job that has failed without a success for a minute.</summary>
    public static JobReport Failing(JobKind kind, string subject = "", string service = "") =>
        new(kind.Name, subject, service, kind.IsLasting, kind.IsMinor, Failed: 9, Streak: 9, Error: "broken", Seconds: 60);

    public static TrafficRow Received(string source, string destination, long succeeded, long errors = 0, long denied = 0) =>
        new(new TrafficKey(Inbound: true, source, destination), succeeded, errors, denied) { Seconds = 60 };

    public static TrafficRow Sent(string source, string destination, long succeeded, long errors = 0, string subset = "") =>
        new(new TrafficKey(Inbound: false, source, destination, Subset: subset), succeeded, errors) { Seconds = 60 };

    public static Member MemberNamed(string name, string release = "2.2.0", string role = ConsulTags.ClientRole) => new()
    {
        Name = name,
        Address = new MemberAddress(IPAddress.Loopback, 8301),
        Status = MemberStatus.Alive,
        Tags = GossipTags.Empty.Add("role", role).Add(ConsulTags.Identity, "id-" + name).Add(ConsulTags.ReleaseTag, release),
    };

    public static ServiceRecord SidecarRecord(string node, string service, string? id = null) => new()
    {
        Node = node,
        Id = id ?? service + "-proxy",
        Service = service + "-sidecar-proxy",
        Kind = ServiceKinds.Sidecar,
        Port = 21000,
        Proxy = new ProxyRecord { DestinationServiceName = service },
    };

    public static StateStore CatalogOf(IEnumerable<ServiceRecord> services)
    {
        var store = new StateStore();
        ulong index = 0;
        foreach (ServiceRecord service in services)
        {
            store.Apply(++index, new RegisterCommand { Node = new NodeRecord { Node = service.Node }, Service = service });
        }

        store.Publish();
        return store;
    }

    public static Authorizer TokenWith(params AclRule[] rules) => Authorizer.Compile(rules, allowsByDefault: false, "accessor");

    public static AclRule Reads(string service) => AclRule.One(AclResource.Service, service, AclAccess.Read);
}
