using System.Runtime.CompilerServices;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The pure core of the Gateway API: objects in, and a plan for each Gateway of this controller out.</summary>
internal sealed class GatewayApiPlanner
{
    /// <summary>Checking a regular expression takes milliseconds, and every change of an endpoint causes a new plan.</summary>
    private readonly ConditionalWeakTable<KubeRoute, TranslatedRoute> _translations = [];

    /// <summary>The Secrets that Gateways and ListenerSets name and may read. The operator reads no others.</summary>
    public static HashSet<SecretUse> SecretsOf(GatewayApiInput input) =>
    [
        .. from gateway in OwnGateways(input)
           from secret in GatewayPlan.SecretsOf(gateway, input)
           select new SecretUse(ObjectKey.Of(gateway), secret),
    ];

    /// <param name="previous">Its Gateways keep their plans if no change affects them. Null: all are planned.</param>
    public GatewayApiPlan Plan(GatewayApiInput input, GatewayApiPlan? previous = null)
    {
        var endpoints = new ServiceEndpoints(input);
        ILookup<ObjectKey?, KubeRoute> routes = input.Routes
            .OldestFirst()
            .SelectMany(route => GatewaysOf(route, input).Distinct(), (route, parent) => (Route: route, Parent: parent))
            .ToLookup(one => one.Parent, one => one.Route);
        Dictionary<ObjectKey, GatewayPlan> plans = PlanReuse.Unaffected(previous, input);
        Dictionary<ObjectKey, Exception> failures = [];
        foreach (KubeGateway gateway in OwnGateways(input).Where(gateway => !plans.ContainsKey(ObjectKey.Of(gateway))))
        {
            var key = ObjectKey.Of(gateway);
            try
            {
                plans[key] = new GatewayPlan(gateway, routes[key].Select(Translate), input, endpoints);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                failures[key] = failure;
            }
        }

        return new GatewayApiPlan(input, plans, failures);
    }

    /// <summary>Any thread may call it ahead of a plan.</summary>
    public TranslatedRoute Translate(KubeRoute route) => _translations.GetValue(route, it => new TranslatedRoute(it));

    private static IEnumerable<KubeGateway> OwnGateways(GatewayApiInput input) =>
        input.Gateways.Values.Where(gateway => gateway.DeletionTimestamp() is null && input.OwnClassOf(gateway) is not null);

    private static IEnumerable<ObjectKey?> GatewaysOf(KubeRoute route, GatewayApiInput input) =>
        (route.Spec.ParentRefs ?? []).Select(parent => input.GatewayOf(route, parent));
}
