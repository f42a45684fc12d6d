namespace K8sConsul.Proxy.Configuration;

/// <summary>
/// A part of a large mesh that is replaced as a whole, such as the routes of one destination. A group that stays is the same object in
/// the next configuration. Immutable.
/// </summary>
internal abstract class RouteGroup
{
    /// <summary>Has the <see cref="ClusterConfig.Query"/> of each cluster, once.</summary>
    public InstanceQuery[] Queries { get; protected init; } = [];

    /// <summary>The queries whose instances decide where a connection goes, so that they cannot wait for their first use.</summary>
    public InstanceQuery[] NeededQueries { get; protected init; } = [];

    public string[] Warnings { get; protected init; } = [];

    /// <summary>Reading it may compile the group. All other members are known without that.</summary>
    public abstract IReadOnlyCollection<ClusterConfig> Clusters { get; }
}

/// <summary>The destinations at one IP address.</summary>
internal abstract class AddressRoutes : RouteGroup
{
    /// <summary>Null for the address of a Kubernetes Service.</summary>
    public abstract Destination? AtAnyPort { get; }

    public abstract IReadOnlyDictionary<int, Destination> ByPort { get; }
}
