using k8s.Models;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The statuses that follow from a plan. Each equals the object's present status if nothing has changed.</summary>
internal static class GatewayApiStatus
{
    private const string Accepted = "Accepted";
    private const string Programmed = "Programmed";
    private const string ResolvedRefs = "ResolvedRefs";
    private const string PartiallyInvalid = "PartiallyInvalid";
    private const string Invalid = "Invalid";
    private const string Pending = "Pending";

    /// <summary>The limits of the CRDs are 32,768 characters and 16 addresses.</summary>
    private const int MessageLengthMax = 4096;
    private const int AddressesMax = 16;

    /// <summary>The names by which the conformance suite selects its tests. The API wants them sorted.</summary>
    private static readonly string[] Features =
    [
        "GRPCRoute", "GRPCRouteNamedRouteRule", "Gateway", "GatewayHTTPListenerIsolation",
        "GatewayHTTPSListenerDetectMisdirectedRequests", "GatewayInfrastructurePropagation", "GatewayPort8080", "HTTPRoute",
        "HTTPRoute303RedirectStatusCode", "HTTPRoute307RedirectStatusCode", "HTTPRoute308RedirectStatusCode",
        "HTTPRouteBackendProtocolH2C", "HTTPRouteBackendProtocolWebSocket", "HTTPRouteBackendRequestHeaderModification",
        "HTTPRouteBackendTimeout", "HTTPRouteDestinationPortMatching", "HTTPRouteHostRewrite", "HTTPRouteMethodMatching",
        "HTTPRouteNamedRouteRule", "HTTPRouteParentRefPort", "HTTPRoutePathRedirect", "HTTPRoutePathRewrite", "HTTPRoutePortRedirect",
        "HTTPRouteQueryParamMatching", "HTTPRouteRequestTimeout", "HTTPRouteResponseHeaderModification", "HTTPRouteSchemeRedirect",
        "ReferenceGrant",
    ];

    public static Objection HasParameters { get; } =
        new("InvalidParameters", "parametersRef is not supported on a Gateway or its class: use the chart's gatewayApi values");

    public static GatewayClassStatus OfClass(GatewayClass gatewayClass, DateTime now)
    {
        var conditions = new Conditions(gatewayClass.Status?.Conditions, gatewayClass.Generation(), now);
        conditions.Report(Accepted, gatewayClass.Spec.ParametersRef is null ? null : HasParameters);
        return new GatewayClassStatus(conditions.All, [.. Features.Select(name => new SupportedFeature(name))]);
    }

    /// <param name="writeError">Why the Gateway's objects could not be written, or null.</param>
    public static KubeGatewayStatus OfGateway(GatewayPlan plan, string? writeError, DateTime now)
    {
        KubeGateway gateway = plan.Gateway;
        KubeGatewayAddress[] addresses = [.. AddressesOf(plan.Service).Take(AddressesMax)];
        Objection? notServing = WhyNotServing(plan, writeError);
        var conditions = new Conditions(gateway.Status?.Conditions, gateway.Generation(), now);
        string[] invalid = [.. plan.Listeners.Where(one => !one.Listener.IsServed).Select(one => one.Listener.Spec.Name)];
        if (plan.Refusal is null && invalid.Length > 0)
        {
            conditions.Set(Accepted, isTrue: true, "ListenersNotValid", Shortened($"not served: {string.Join(", ", invalid)}"));
        }
        else
        {
            conditions.Report(Accepted, plan.Refusal);
        }

        Objection? noAddress = addresses is [] ? new Objection("AddressNotAssigned", $"the Service {plan.Parts} has no address yet") : null;
        conditions.Report(Programmed, notServing ?? noAddress);
        ListenerStatus[] listeners = [.. plan.Listeners.Select(one => OfListener(gateway, one, notServing, now))];
        return new KubeGatewayStatus(addresses, conditions.All, listeners);
    }

    /// <summary>Entries keep their places, or two controllers would reorder the list for ever.</summary>
    public static KubeRouteStatus OfRoute(KubeRoute route, GatewayApiPlan plan, DateTime now)
    {
        string controller = plan.Input.Settings.ControllerName;
        List<RouteAttachment> unreported = [.. plan.AttachmentsOf(route).DistinctBy(ParentOf)];
        List<RouteParentStatus> parents = [];
        foreach (RouteParentStatus entry in route.Status?.Parents ?? [])
        {
            if (entry.ControllerName != controller || (route.GatewayOf(entry.ParentRef) is { } parent && plan.Failures.ContainsKey(parent)))
            {
                parents.Add(entry);
            }
            else if (unreported.Find(one => ParentOf(one) == entry.ParentRef) is { } attachment)
            {
                unreported.Remove(attachment);
                parents.Add(OfParent(attachment, controller, entry.Conditions, now));
            }
        }

        parents.AddRange(unreported.Select(attachment => OfParent(attachment, controller, former: null, now)));
        return new KubeRouteStatus(parents);
    }

    private static IEnumerable<KubeGatewayAddress> AddressesOf(V1Service? service) => service?.Spec switch
    {
        { Type: "LoadBalancer" } => (service.Status?.LoadBalancer?.Ingress ?? [])
            .Select(it => it.Ip is { Length: > 0 } ? new KubeGatewayAddress("IPAddress", it.Ip) : new("Hostname", it.Hostname))
            .Where(address => !string.IsNullOrEmpty(address.Value)),
        { ClusterIP: { Length: > 0 } address } => [new KubeGatewayAddress("IPAddress", address)],
        _ => [],
    };

    /// <summary>A pod is ready only after it has loaded a model and opened its listeners.</summary>
    private static Objection? WhyNotServing(GatewayPlan plan, string? writeError)
    {
        if (!plan.CanServe)
        {
            return new Objection(Invalid, plan.Refusal?.Message ?? "no listener can be served: see status.listeners");
        }

        if (writeError is not null)
        {
            return new Objection(Pending, writeError);
        }

        if (plan.Deployment?.Status?.AvailableReplicas > 0)
        {
            return null;
        }

        string? cause = plan.Deployment?.Status?.Conditions
            ?.FirstOrDefault(it => it is { Type: "ReplicaFailure", Status: "True" })?.Message;
        return new Objection(Pending, $"the Deployment {plan.Parts} has no available pod" + (cause is null ? "" : ": " + cause));
    }

    private static ListenerStatus OfListener(KubeGateway gateway, ListenerRoutes routes, Objection? notServing, DateTime now)
    {
        ListenerPlan listener = routes.Listener;
        ListenerStatus? former = gateway.Status?.Listeners?.FirstOrDefault(status => status.Name == listener.Spec.Name);
        var conditions = new Conditions(former?.Conditions, gateway.Generation(), now);
        conditions.Report(Accepted, listener.Refusal);
        Objection? unresolved = listener.Unresolved;
        IEnumerable<string> messages = unresolved is null ? listener.ExpiryWarnings : listener.ExpiryWarnings.Prepend(unresolved.Message);
        conditions.Set(ResolvedRefs, unresolved is null, unresolved?.Reason ?? ResolvedRefs, Shortened(string.Join("; ", messages)));
        Objection? conflict = listener.Conflict;
        conditions.Set("Conflicted", isTrue: conflict is not null, conflict?.Reason ?? "NoConflicts", conflict?.Message ?? "");
        Objection? fault = listener.Refusal ?? listener.Unresolved;
        conditions.Report(Programmed, listener.IsServed ? notServing : fault! with { Reason = Invalid });
        RouteGroupKind[] kinds = [.. listener.Kinds.Select(kind => new RouteGroupKind(GatewayApiObject.Group, kind))];
        return new ListenerStatus(listener.Spec.Name, kinds, routes.AttachedRoutes, conditions.All);
    }

    /// <summary>With the defaults that the API server would add to the status.</summary>
    private static TargetReference ParentOf(RouteAttachment attachment) =>
        attachment.Parent with { Group = GatewayApiObject.Group, Kind = KubeGateway.KindName };

    private static RouteParentStatus OfParent(RouteAttachment attachment, string controller, IList<V1Condition>? former, DateTime now)
    {
        // The API wants this condition to be absent unless it is true.
        string? faults = attachment.Refusal is null ? attachment.Route.Faults : null;
        IEnumerable<V1Condition>? kept = former?.Where(condition => faults is not null || condition.Type != PartiallyInvalid);
        var conditions = new Conditions(kept, attachment.Route.Source.Generation(), now);
        conditions.Report(Accepted, attachment.Refusal);
        conditions.Report(ResolvedRefs, attachment.Unresolved);
        if (faults is not null)
        {
            conditions.Set(PartiallyInvalid, isTrue: true, "UnsupportedValue", Shortened("Dropped " + faults));
        }

        return new RouteParentStatus { ParentRef = ParentOf(attachment), ControllerName = controller, Conditions = conditions.All };
    }

    /// <summary>The reason of a true condition is its type.</summary>
    private static void Report(this Conditions conditions, string type, Objection? objection) =>
        conditions.Set(type, objection is null, objection?.Reason ?? type, Shortened(objection?.Message ?? ""));

    private static string Shortened(string message) => message.Length <= MessageLengthMax ? message : message[..MessageLengthMax];
}
