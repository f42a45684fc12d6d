using K8sConsul.Acl;
using K8sConsul.Outcomes;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Assessments;

/// <summary>
/// Finds instances that nothing would ever take out of DNS, beside instances of the same service that agents check. A service that has
/// only such instances is an external one on purpose.
/// </summary>
internal static class UncheckedInstances
{
    /// <summary>Bounds the work for a catalog that is mostly registered without agents.</summary>
    private const int NodesMax = 10_000;

    private const int InstancesMax = 1000;

    private const int SiblingsMax = 20;

    /// <summary>A program that registers instances, such as service sync, names itself under this key, and removes them again.</summary>
    private const string SourceMeta = "external-source";

    public static IEnumerable<PartFinding> Find(StateSnapshot state, Authorizer reader)
    {
        if (state.Migration.UsesSource)
        {
            return [];
        }

        IEnumerable<Sighting> sightings = state.NodeList().Nodes
            .Take(NodesMax)
            .Where(node => node.Meta?[SourceMeta] is null or "" && !state.NodeLevelChecks(node.Node).Any())
            .SelectMany(node => state.ServicesOfNode(node.Node))
            .Take(InstancesMax)
            .Where(instance => instance.Meta?[SourceMeta] is null or "" && HasSiblingAtAgent(state, instance) && !HasCheck(state, instance))
            .Select(static instance => new Sighting(FindingNames.UncheckedInstance, "services", Degrades: false, CaseOf(instance)));
        return FindingRules.Group(sightings, reader);
    }

    private static bool HasSiblingAtAgent(StateSnapshot state, ServiceRecord instance) => state.ServiceInstances(instance.Service).Services
        .Take(SiblingsMax)
        .Any(sibling => state.Check(sibling.Node, CheckRecord.SerfHealthId) is not null);

    private static bool HasCheck(StateSnapshot state, ServiceRecord instance) =>
        state.ChecksOfNode(instance.Node).Checks.Take(InstancesMax).Any(check => check.ServiceId == instance.Id);

    private static FindingCase CaseOf(ServiceRecord instance) => new(
        "instance",
        instance.Node,
        instance.Service,
        Error: "it was registered in the catalog directly, and has neither an agent nor a health check");
}
