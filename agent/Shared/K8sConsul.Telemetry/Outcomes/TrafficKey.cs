namespace K8sConsul.Outcomes;

/// <summary>Which calls a <see cref="TrafficCounter"/> counts. A service of another datacenter or peer is <c>name@place</c>.</summary>
/// <param name="Inbound">Whether the reporting proxy serves the destination. Otherwise it serves the source.</param>
/// <param name="Source">Empty for the clients of a gateway.</param>
/// <param name="Destination">The service as it was called.</param>
/// <param name="Route">The index in the service router, or the name of an API gateway's route; empty for the default route.</param>
/// <param name="Target">The service that the discovery chain chose; empty if that is the destination.</param>
public sealed record TrafficKey(
    bool Inbound = false, string Source = "", string Destination = "", string Route = "", string Target = "", string Subset = "")
{
    /// <summary>The key for all calls of the same proxy and direction that exceed a limit.</summary>
    public TrafficKey AsOther() => Inbound
        ? new TrafficKey(Inbound: true, ReportLimits.Other, Destination)
        : new TrafficKey(Inbound: false, Source, ReportLimits.Other);
}
