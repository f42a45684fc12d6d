using System.Runtime.CompilerServices;
using K8sConsul.Mesh;

namespace K8sConsul.State;

/// <summary>Finds a service in the entry of a gateway, without a pass over all its services. Names compare without case.</summary>
/// <remarks>Entries are immutable, so the first lookup builds an index that lasts as long as the entry.</remarks>
public static class GatewayIndex
{
    private static readonly ConditionalWeakTable<TerminatingGatewayEntry, ILookup<string, LinkedService>> _links = [];
    private static readonly ConditionalWeakTable<IngressGatewayEntry, ILookup<string, Exposure>> _exposures = [];

    /// <summary>Whether a link has exactly this name, in this case.</summary>
    public static bool HasLink(TerminatingGatewayEntry gateway, string name) =>
        _links.GetValue(gateway, IndexLinks)[name].Any(link => link.Name == name);

    /// <summary>Whether a listener names the service, or has the wildcard.</summary>
    public static bool MayExpose(IngressGatewayEntry gateway, string name) => FindExposures(gateway, name).Any();

    /// <summary>The first link with this name. The wildcard is found only by its own name.</summary>
    public static LinkedService? FindLink(TerminatingGatewayEntry gateway, string name) =>
        _links.GetValue(gateway, IndexLinks)[name].FirstOrDefault();

    /// <summary>One result for each listener that names the service, or else has the wildcard. They are ordered by port.</summary>
    internal static IEnumerable<Exposure> FindExposures(IngressGatewayEntry gateway, string name)
    {
        ILookup<string, Exposure> byName = _exposures.GetValue(gateway, IndexExposures);
        return byName[name].Concat(byName[MeshNames.Wildcard]).DistinctBy(static found => found.Rank).OrderBy(static found => found.Rank);
    }

    private static ILookup<string, LinkedService> IndexLinks(TerminatingGatewayEntry gateway) =>
        gateway.Services.ToLookup(static link => link.Name, StringComparer.OrdinalIgnoreCase);

    private static ILookup<string, Exposure> IndexExposures(IngressGatewayEntry gateway) => gateway.Listeners
        .OrderBy(static listener => listener.Port)
        .SelectMany(static (listener, rank) => listener.Services.Select(service => new Exposure(rank, listener, service)))
        .ToLookup(static exposure => exposure.Service.Name, StringComparer.OrdinalIgnoreCase);

    /// <param name="Rank">The position of the listener when all are ordered by port.</param>
    internal sealed record Exposure(int Rank, IngressListener Listener, IngressService Service);
}
