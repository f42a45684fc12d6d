using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh.Reviews;

namespace K8sConsul.Operator.GatewayApi.Core;

// The statuses of routes and policies, which have an entry for each Gateway, and are shared with other controllers.
internal static partial class GatewayApiStatus
{
    private const string PartiallyInvalid = "PartiallyInvalid";

    /// <summary>The API wants a domain before the conditions that it does not define.</summary>
    private const string WarningCondition = "k8sconsul.io/" + RuleWarning.Condition;

    private const int WarningsMax = 16;

    /// <summary>The limit of the CRD.</summary>
    private const int AncestorsMax = 16;

    public static KubeRouteStatus OfRoute(KubeRoute route, GatewayApiPlan plan, DateTime now)
    {
        string controller = plan.Input.Settings.ControllerName;
        IReadOnlyList<RouteParentStatus> present = route.Status?.Parents ?? [];
        IEnumerable<RouteParentStatus> wanted = plan.AttachmentsOf(route).DistinctBy(ParentOf).Select(attachment => new RouteParentStatus
        {
            ParentRef = ParentOf(attachment),
            ControllerName = controller,
            Conditions = OfParent(attachment, plan, FormerConditions(present, controller, ParentOf(attachment)), now),
        });
        return new KubeRouteStatus(Merge(present, wanted, controller, parent => plan.IsUnsettled(plan.Input.GatewayOf(route, parent))));
    }

    /// <summary>Gateways for which the list has no room are not reported. They still obey the policy.</summary>
    public static PolicyStatus OfPolicy(BackendTlsPolicy policy, GatewayApiPlan plan, DateTime now)
    {
        string controller = plan.Input.Settings.ControllerName;
        IReadOnlyList<PolicyAncestorStatus> present = policy.Status?.Ancestors ?? [];
        IEnumerable<PolicyAncestorStatus> wanted = plan.OutcomesOf(policy).Select(one => new PolicyAncestorStatus
        {
            AncestorRef = AncestorOf(one.Gateway),
            ControllerName = controller,
            Conditions = OfAncestor(one.Outcome, FormerConditions(present, controller, AncestorOf(one.Gateway)), now),
        });
        List<PolicyAncestorStatus> merged =
            Merge(present, wanted, controller, ancestor => plan.IsUnsettled(policy.ParentOf(ancestor, KubeGateway.KindName)));
        return new PolicyStatus([.. merged.Take(AncestorsMax)]);
    }

    /// <summary>Entries keep their places, or two controllers would reorder the list for ever.</summary>
    /// <param name="isUnsettled">Whether an own entry about this subject stays as it is.</param>
    private static List<T> Merge<T>(
        IEnumerable<T> present, IEnumerable<T> wanted, string controller, Func<TargetReference?, bool> isUnsettled)
        where T : ControllerStatus
    {
        List<T> unplaced = [.. wanted.Where(entry => !isUnsettled(entry.Subject()))];
        List<T> merged = [];
        foreach (T entry in present)
        {
            if (entry.ControllerName != controller || isUnsettled(entry.Subject()))
            {
                merged.Add(entry);
            }
            else if (unplaced.Find(one => one.Subject() == entry.Subject()) is { } replacement)
            {
                unplaced.Remove(replacement);
                merged.Add(replacement);
            }
        }

        merged.AddRange(unplaced);
        return merged;
    }

    private static IList<V1Condition>? FormerConditions(
        IEnumerable<ControllerStatus> present, string controller, TargetReference subject) =>
        present.FirstOrDefault(entry => entry.ControllerName == controller && entry.Subject() == subject)?.Conditions;

    /// <summary>With the defaults that the API server would add to the status.</summary>
    private static TargetReference ParentOf(RouteAttachment attachment) =>
        attachment.Parent with { Group = GatewayApiObject.Group, Kind = attachment.Parent.Kind ?? KubeGateway.KindName };

    private static TargetReference AncestorOf(ObjectKey gateway) =>
        new(GatewayApiObject.Group, KubeGateway.KindName, gateway.Namespace, gateway.Name, SectionName: null, Port: null);

    private static IList<V1Condition> OfParent(RouteAttachment attachment, GatewayApiPlan plan, IList<V1Condition>? former, DateTime now)
    {
        var conditions = new Conditions(former, attachment.Route.Source.Generation(), now);
        conditions.Report(Accepted, attachment.Refusal);
        conditions.Report(ResolvedRefs, attachment.Unresolved);
        string? faults = attachment.Refusal is null ? attachment.Route.Faults : null;
        conditions.Warn(PartiallyInvalid, faults is null ? null : new Objection("UnsupportedValue", "Dropped " + faults));
        if (plan.WarningsOf(attachment) is { } warnings)
        {
            string message = string.Join("; ", warnings.Take(WarningsMax));
            conditions.Warn(WarningCondition, message.Length == 0 ? null : new Objection(RuleWarning.Condition, message));
        }

        return conditions.All;
    }

    private static IList<V1Condition> OfAncestor(PolicyOutcome outcome, IList<V1Condition>? former, DateTime now)
    {
        var conditions = new Conditions(former, outcome.Policy.Generation(), now);
        conditions.Report(Accepted, outcome.Refusal);
        conditions.Report(ResolvedRefs, outcome.Authority?.Fault);
        return conditions.All;
    }
}
