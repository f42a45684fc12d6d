using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Reviews;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The warnings that are told outside of an object's status: in Events, and by <c>consul status</c>. Pure.</summary>
internal static class ObjectWarnings
{
    /// <summary>The API allows a status only about a controller's own Gateways, so these objects may get none. One for each.</summary>
    public static IEnumerable<ObjectWarning> OfMissingTargets(GatewayApiInput input)
    {
        IEnumerable<ObjectWarning> routes =
            from route in input.Routes
            from parent in route.Spec?.ParentRefs ?? []
            let missing = MissingParent(route, parent, input)
            where missing is not null
            select new ObjectWarning(route, $"it is not bound to the {missing}, which does not exist");
        IEnumerable<ObjectWarning> policies =
            from policy in input.TlsPolicies
            from target in policy.Spec?.TargetRefs ?? []
            where target is { Group: null or "", Kind: "Service", Name: not null }
            let service = new ObjectKey(policy.Namespace(), target.Name!)
            where !input.Services.ContainsKey(service)
            select new ObjectWarning(policy, $"it does not apply to the Service {service}, which does not exist");
        IEnumerable<ObjectWarning> guards =
            from resource in input.Policies.Values
            let reason = WhyUnused(new GatewayPolicyResource(resource), input)
            where reason is not null
            select new ObjectWarning(resource, "it guards nothing, because " + reason);
        return routes.Concat(policies).Concat(guards).DistinctBy(warning => warning.Source);
    }

    /// <summary>The ServiceRouters that open a guarded path. Another controller writes their statuses. One for each.</summary>
    public static IEnumerable<ObjectWarning> OfRouters(GatewayApiPlan plan) =>
        plan.Gateways.OrderBy(one => one.Key).SelectMany(one => OfRouters(one.Value, plan)).DistinctBy(warning => warning.Source);

    /// <summary>All about the Gateways in one mesh, and about missing targets in the namespaces of those and of their routes.</summary>
    /// <param name="cluster">The ConsulCluster.</param>
    public static IEnumerable<ObjectWarning> OfMesh(GatewayApiPlan plan, ObjectKey cluster)
    {
        GatewayPlan[] gateways =
        [
            .. plan.Gateways.OrderBy(one => one.Key)
                .Select(one => one.Value)
                .Where(gateway => !gateway.IsIncomplete && gateway.Mesh?.Identities.Cluster == cluster.ToString()),
        ];
        var namespaces = gateways
            .SelectMany(gateway => gateway.Attachments.Select(one => one.Route.Source.Namespace()).Append(gateway.Gateway.Namespace()))
            .ToHashSet(StringComparer.Ordinal);
        IEnumerable<ObjectWarning> missing = OfMissingTargets(plan.Input).Where(one => namespaces.Contains(one.Source.Namespace()));
        return gateways.Length == 0 ? [] : gateways.SelectMany(gateway => OfGateway(gateway, plan)).Concat(missing).Distinct();
    }

    private static IEnumerable<ObjectWarning> OfGateway(GatewayPlan gateway, GatewayApiPlan plan)
    {
        IEnumerable<ObjectWarning> rules =
            from attachment in gateway.Attachments
            from text in plan.WarningsOf(attachment) ?? []
            select new ObjectWarning(attachment.Route.Source, text);
        IEnumerable<ObjectWarning> faults =
            from attachment in gateway.Attachments
            let fault = attachment.Refusal?.Message ?? attachment.Unresolved?.Message ?? attachment.Route.Faults
            where fault is not null
            select new ObjectWarning(attachment.Route.Source, fault!);
        IEnumerable<ObjectWarning> policies =
            from outcome in gateway.Policies
            where outcome.Refusal is not null
            select new ObjectWarning(outcome.Policy, outcome.Refusal!.Message);
        return rules.Concat(policies).Concat(faults).Concat(OfRouters(gateway, plan));
    }

    private static IEnumerable<ObjectWarning> OfRouters(GatewayPlan gateway, GatewayApiPlan plan)
    {
        if (plan.Reviews.GetValueOrDefault(ObjectKey.Of(gateway.Gateway)) is not { Count: > 0 } review)
        {
            return [];
        }

        return
            from router in BackendRouters.Of(gateway)
            from text in review[EntryReview.OwnerOf(ConfigEntryKinds.ServiceRouter, router.Target)]
            select new ObjectWarning(router.Resource, text);
    }

    private static string? WhyUnused(GatewayPolicyResource policy, GatewayApiInput input)
    {
        if (!policy.IsInNamespaceOfGateway)
        {
            return "it is not in the namespace of its Gateway";
        }

        if (!input.Gateways.TryGetValue(policy.Gateway, out KubeGateway? gateway))
        {
            return $"the Gateway {policy.Gateway} does not exist";
        }

        return policy.Listener is null || gateway.Spec?.Listeners?.Any(listener => listener?.Name == policy.Listener) == true
            ? null
            : $"the Gateway {policy.Gateway} has no listener {policy.Listener}";
    }

    private static string? MissingParent(KubeRoute route, TargetReference? parent, GatewayApiInput input)
    {
        if (route.ParentOf(parent, KubeGateway.KindName) is { } gateway && !input.Gateways.ContainsKey(gateway))
        {
            return $"{KubeGateway.KindName} {gateway}";
        }

        return route.ParentOf(parent, ListenerSet.KindName) is { } set && !input.ListenerSets.ContainsKey(set)
            ? $"{ListenerSet.KindName} {set}"
            : null;
    }
}
