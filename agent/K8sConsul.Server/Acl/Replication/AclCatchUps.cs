using K8sConsul.Server.Datacenters;

namespace K8sConsul.Server.Acl.Replication;

/// <summary>The writes that wait for the <see cref="AclReplicator"/>, by the kind of their record.</summary>
public sealed class AclCatchUps
{
    public CatchUpQueue Policies { get; } = new();

    public CatchUpQueue Roles { get; } = new();

    public CatchUpQueue Tokens { get; } = new();
}
