using k8s.Models;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The statuses that follow from a plan. Each equals the object's present status if nothing has changed.</summary>
internal static partial class GatewayApiStatus
{
    private const string Accepted = "Accepted";
    private const string Programmed = "Programmed";
    private const string ResolvedRefs = "ResolvedRefs";
    private const string ListenersNotValid = "ListenersNotValid";
    private const string Invalid = "Invalid";
    private const string Pending = "Pending";

    /// <summary>The limits of the CRDs are 32,768 characters and 16 addresses.</summary>
    private const int MessageLengthMax = 4096;
    private const int AddressesMax = 16;

    private static readonly Objection _overlap = new(
        "OverlappingHostnames", "another listener on this port matches some of the same server names, and the narrower one takes them");

    public static GatewayClassStatus OfClass(GatewayClass gatewayClass, GatewayApiInput input, DateTime now)
    {
        var conditions = new Conditions(gatewayClass.Status?.Conditions, gatewayClass.Generation(), now);
        ParameterResolver.OfClass(gatewayClass, input, out Objection? invalidParameters);
        conditions.Report(Accepted, invalidParameters);
        return new GatewayClassStatus(conditions.All, SupportedFeatures.All);
    }

    /// <param name="writeError">Why the Gateway's objects could not be written, or null.</param>
    public static KubeGatewayStatus OfGateway(GatewayPlan plan, string? writeError, DateTime now)
    {
        KubeGateway gateway = plan.Gateway;
        ListenerRoutes[] own = plan.ListenersOf(gateway);
        KubeGatewayAddress[] addresses = [.. AddressesOf(plan.Service).Take(AddressesMax)];
        Objection? notServing = WhyNotServing(plan, writeError);
        Objection? noAddress = addresses is [] ? new Objection("AddressNotAssigned", $"the Service {plan.Parts} has no address yet") : null;
        var conditions = new Conditions(gateway.Status?.Conditions, gateway.Generation(), now);
        conditions.ReportAcceptance(plan.Refusal, own);
        conditions.Report(Programmed, notServing ?? noAddress);
        conditions.ReportTls(plan);
        conditions.ReportIdentity(plan.Mesh);
        ListenerStatus[] listeners = [.. own.Select(one => OfListener(one, plan, gateway.Status?.Listeners, notServing, now))];
        return new KubeGatewayStatus(addresses, conditions.All, listeners, AttachedSetsOf(plan));
    }

    /// <param name="plan">That of its Gateway.</param>
    public static ListenerSetStatus OfListenerSet(ListenerSet set, GatewayPlan plan, DateTime now)
    {
        ListenerRoutes[] own = plan.ListenersOf(set);
        Objection? refusal = WhyRefused(set, own, plan);

        // The Gateway's status also tells whether its objects could be written. Its messages are not for other namespaces.
        bool isProgrammed = plan.Gateway.Status?.Conditions?.Any(it => it is { Type: Programmed, Status: "True" }) == true;
        Objection? notServing = isProgrammed ? null : new Objection(Pending, "the Gateway is not programmed");
        var conditions = new Conditions(set.Status?.Conditions, set.Generation(), now);
        conditions.ReportAcceptance(refusal, own);
        conditions.Report(Programmed, refusal ?? notServing);
        ListenerStatus[] listeners = [.. own.Select(one => OfListener(one, plan, set.Status?.Listeners, notServing, now))];
        return new ListenerSetStatus(conditions.All, listeners);
    }

    private static Objection? WhyRefused(ListenerSet set, ListenerRoutes[] listeners, GatewayPlan plan)
    {
        if (!ListenerSource.IsAllowed(set, plan.Gateway, plan.Input))
        {
            return new Objection("NotAllowed", "the Gateway does not allow ListenerSets from this namespace: see its allowedListeners");
        }

        if (plan.Refusal is not null)
        {
            return new Objection("ParentNotAccepted", "the Gateway is not accepted");
        }

        return listeners.Any(one => one.Listener.IsServed)
            ? null
            : new Objection(ListenersNotValid, "no listener can be served: see status.listeners");
    }

    /// <summary>Null for a Gateway that never allowed any. A merge patch without the field would leave a former number.</summary>
    private static int? AttachedSetsOf(GatewayPlan plan)
    {
        if (plan.Gateway is { Spec.AllowedListeners: null } and not { Status.AttachedListenerSets: not null })
        {
            return null;
        }

        IEnumerable<GatewayApiObject> owners = plan.Listeners.Where(one => one.Listener.IsServed).Select(one => one.Listener.Owner);
        return plan.Refusal is null ? owners.OfType<ListenerSet>().Distinct().Count() : 0;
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

    private static ListenerStatus OfListener(
        ListenerRoutes routes, GatewayPlan plan, IReadOnlyList<ListenerStatus>? present, Objection? notServing, DateTime now)
    {
        ListenerPlan listener = routes.Listener;
        ListenerStatus? former = present?.FirstOrDefault(status => status.Name == listener.Spec.Name);
        var conditions = new Conditions(former?.Conditions, listener.Owner.Generation(), now);
        conditions.Report(Accepted, listener.Refusal);
        Objection? unresolved = listener.Unresolved;
        IEnumerable<string> messages = unresolved is null ? listener.ExpiryWarnings : listener.ExpiryWarnings.Prepend(unresolved.Message);
        conditions.Set(ResolvedRefs, unresolved is null, unresolved?.Reason ?? ResolvedRefs, Shortened(string.Join("; ", messages)));
        Objection? conflict = listener.Conflict;
        conditions.Set("Conflicted", isTrue: conflict is not null, conflict?.Reason ?? "NoConflicts", conflict?.Message ?? "");
        conditions.Report(Programmed, listener.IsServed ? notServing : WhyNotServed(listener));
        conditions.Warn("OverlappingTLSConfig", plan.Overlapping.Contains(listener) ? _overlap : null);
        RouteGroupKind[] kinds = [.. listener.Kinds.Select(kind => new RouteGroupKind(GatewayApiObject.Group, kind))];
        return new ListenerStatus(listener.Spec.Name, kinds, routes.AttachedRoutes, conditions.All);
    }

    /// <summary>The API gives this condition the reason of a conflict only in a ListenerSet.</summary>
    private static Objection WhyNotServed(ListenerPlan listener) => listener is { Owner: ListenerSet, Conflict: { } conflict }
        ? conflict
        : (listener.Refusal ?? listener.Unresolved)! with { Reason = Invalid };

    /// <summary>An object with some valid listeners is accepted, and names the others.</summary>
    private static void ReportAcceptance(this Conditions conditions, Objection? refusal, ListenerRoutes[] listeners)
    {
        string[] invalid = [.. listeners.Where(one => !one.Listener.IsServed).Select(one => one.Listener.Spec.Name)];
        if (refusal is null && invalid.Length > 0)
        {
            conditions.Set(Accepted, isTrue: true, ListenersNotValid, Shortened($"not served: {string.Join(", ", invalid)}"));
        }
        else
        {
            conditions.Report(Accepted, refusal);
        }
    }

    /// <summary>The conditions that follow from a Gateway's spec.tls. Without it, they are absent.</summary>
    private static void ReportTls(this Conditions conditions, GatewayPlan plan)
    {
        if (plan.ClientCertificate is { } certificate)
        {
            Objection? fault = certificate.WhyUnusable(plan.Input) ?? certificate.WhyOutdated(plan.Input, "gateway");
            conditions.Report(ResolvedRefs, fault ?? WhyListenersUnresolved(plan));
        }
        else
        {
            conditions.Remove(ResolvedRefs);
        }

        bool isInsecure = plan.Listeners.Any(one => one.Listener.Tls?.AdmitsInvalidClients == true);
        var warning = new Objection("ConfigurationChanged", "clients without a valid certificate are served");
        conditions.Warn("InsecureFrontendValidationMode", isInsecure ? warning : null);
    }

    /// <summary>The API makes a Gateway's ResolvedRefs a summary of its own listeners' too.</summary>
    private static Objection? WhyListenersUnresolved(GatewayPlan plan) =>
        plan.ListenersOf(plan.Gateway).Any(one => one.Listener.Unresolved is not null)
            ? new Objection("ListenersNotResolved", "a listener has an invalid reference: see status.listeners")
            : null;

    /// <summary>The name differs from the Gateway's own, which consul-k8s uses. Outside of a mesh, the condition is absent.</summary>
    private static void ReportIdentity(this Conditions conditions, GatewayMesh? mesh)
    {
        if (mesh is null)
        {
            conditions.Remove(GatewayMesh.Condition);
        }
        else
        {
            conditions.Set(GatewayMesh.Condition, isTrue: true, mesh.Layout is null ? "DeploymentFrozen" : "InMesh", mesh.Summary);
        }
    }

    /// <summary>For a condition that the API wants to be absent unless it is true.</summary>
    private static void Warn(this Conditions conditions, string type, Objection? warning)
    {
        if (warning is null)
        {
            conditions.Remove(type);
        }
        else
        {
            conditions.Set(type, isTrue: true, warning.Reason, Shortened(warning.Message));
        }
    }

    /// <summary>The reason of a true condition is its type.</summary>
    private static void Report(this Conditions conditions, string type, Objection? objection) =>
        conditions.Set(type, objection is null, objection?.Reason ?? type, Shortened(objection?.Message ?? ""));

    private static string Shortened(string message) => message.Length <= MessageLengthMax ? message : message[..MessageLengthMax];
}
