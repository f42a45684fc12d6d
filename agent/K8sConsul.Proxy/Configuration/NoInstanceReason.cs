using K8sConsul.Mesh;
using K8sConsul.Outcomes;

namespace K8sConsul.Proxy.Configuration;

/// <summary>Why an upstream has no instance that can be called.</summary>
/// <param name="Code">One of a small, fixed set, so that it can be the value of a metric's label.</param>
/// <param name="Text">For users. It can quote a filter or an error of the agent, and so contain any character.</param>
internal sealed record NoInstanceReason(string Code, string Text)
{
    public static readonly NoInstanceReason NotLoaded = new("not_loaded", "the agent has not listed the instances yet");

    /// <summary>For an agent that gives no reason, as those before 2.1 do not.</summary>
    public static readonly NoInstanceReason NotListed = new("not_listed", "the catalog lists no instance with a sidecar");

    public static readonly NoInstanceReason NoEndpoints = new("unhealthy", "the backend has no ready endpoint");

    public static readonly NoInstanceReason NoQueryResult = new("unhealthy", "the prepared query returns no healthy instance");

    public static readonly NoInstanceReason NoSuchQuery = new(InstanceAbsence.NoSuchService, "no such prepared query");

    public static readonly NoInstanceReason UnsupportedTarget = new("unsupported", "ExternalSNI is not supported");

    public static readonly NoInstanceReason NoPeerGateway = new(InstanceAbsence.NoPeerGateway, "the peer has no healthy mesh gateway");

    /// <summary>Failing health checks are the application's own errors. For any other reason, the mesh does not find the service.</summary>
    public CallOutcome Outcome => Code == NoEndpoints.Code ? CallOutcome.ApplicationError : CallOutcome.Failed;

    /// <param name="absence">A value of <see cref="InstanceAbsence"/>.</param>
    public static NoInstanceReason OfAbsence(string absence, InstanceQuery query)
    {
        if (query.ListsMeshGateways)
        {
            return new(NotListed.Code, "the catalog lists none that the token may read");
        }

        return InstanceAbsence.Describe(absence, query.Filter) is { } text ? new(absence, text) : NotListed;
    }

    public static NoInstanceReason OfUntrustedPeer(string peer) =>
        new("unknown_peer", $"there is no peering named {peer}, or the clusters have not exchanged their roots");

    public static NoInstanceReason OfForbiddenTarget(string service) =>
        new("not_permitted", $"no ReferenceGrant lets the routers, splitters and resolvers of this backend lead to {service}");

    public static NoInstanceReason OfLookupError(string error) => new("lookup_failed", $"the instances cannot be read: {error}");

    /// <summary>The agent sent an error in place of the upstream's discovery chain, usually because the token may not read it.</summary>
    public static NoInstanceReason OfChainError(string error) => new("no_chain", error);

    public static NoInstanceReason OfSelection(Frontend frontend) =>
        new("not_selected", $"the Service at {frontend.Address} selects no instance{(frontend.IsNodeLocal ? " on this node" : "")}");

    /// <returns>Null if an instance is healthy.</returns>
    public static NoInstanceReason? OfHealth(IReadOnlyList<CatalogInstance> instances, bool onlyPassing)
    {
        if (instances.Any(instance => instance.Weight > 0 && (instance.IsPassing || !onlyPassing)))
        {
            return null;
        }

        bool excludesWarnings = instances.Any(static instance => instance.Weight > 0);
        if (!excludesWarnings && instances.Any(static instance => instance.InstancesBehind > 0))
        {
            return NoPeerGateway;
        }

        string text = $"0 of {instances.Count} instances healthy";
        return new("unhealthy", excludesWarnings ? $"{text} (OnlyPassing excludes those with a warning)" : text);
    }
}
