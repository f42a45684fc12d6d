using K8sConsul.State.Records;

namespace K8sConsul.Server.Datacenters;

/// <summary>The servers of a datacenter with their network coordinates in the WAN pool.</summary>
public sealed record DatacenterMap(string Datacenter, IReadOnlyList<CoordinateRecord> Coordinates);

/// <summary>What is known about all datacenters.</summary>
public interface IDatacenters
{
    /// <summary>This datacenter first, then the others from nearest to farthest.</summary>
    IReadOnlyList<string> Names { get; }

    /// <summary>Sorted by the name of the datacenter; empty without a WAN pool.</summary>
    IReadOnlyList<DatacenterMap> Maps { get; }
}
