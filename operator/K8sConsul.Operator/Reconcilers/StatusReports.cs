using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>What each feature has found in one reconcile, for its part of the status. No plan reads it.</summary>
/// <param name="former">The last status, whose values stay unless they are found again.</param>
internal sealed class StatusReports(ConsulClusterStatus? former)
{
    public string? GossipKeyId { get; set; } = former?.GossipKeyId;

    public (DateTime Certificates, DateTime Ca)? Expiry { get; set; }

    public WanView? Wan { get; set; }

    public MachinesStatus? Machines { get; set; } = former?.Machines;

    public (FederationStatus Status, FederationReport Report)? Federation { get; set; }

    public MigrationReport? Migration { get; set; }

    public ForwardingState? Forwarding { get; set; }

    public MeshReport? Mesh { get; set; }

    public GatewayReport? Gateways { get; set; }

    public MeshCaReport? MeshCa { get; set; }

    /// <summary>The result of <see cref="MeshOverlap"/>. A paused cluster reports it too.</summary>
    public Problem? Overlap { get; set; }

    public int? OutdatedSidecars { get; set; } = former?.OutdatedSidecars;

    /// <summary>A registrator or service sync that fails, according to the leader.</summary>
    public Problem? FailingController { get; set; }
}
