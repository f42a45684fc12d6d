using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Checks the gateways between a caller and one target of its discovery chain.</summary>
/// <param name="name">Of the target, for findings.</param>
internal sealed class GatewayCheck(MeshReader reader, ChainTarget target, string name)
{
    private const string Subject = "gateway";

    /// <returns>Null if the state does not stand in the way of calls.</returns>
    public static Finding? CheckState(Peering peering)
    {
        string? fix = peering.State switch
        {
            "PENDING" => "The peer has not used its token yet. Run `consul peering establish` there.",
            "FAILING" => "The peer's servers do not answer. Check that they run and can be reached; the servers' log has the error.",
            "TERMINATED" => "The peer has deleted it. Create a new token with `consul peering generate-token`, and establish it again.",
            _ => null,
        };
        return fix is null ? null : new(Severity.Failure, Subject, $"the peering {peering.Name} is {peering.State}", fix);
    }

    /// <summary>A peer lists its mesh gateways as the instances of a service, each with the health of that service.</summary>
    public static Finding CheckExport(string service, List<ServiceEntry> gateways)
    {
        if (gateways.Count == 0)
        {
            string fix = "The peer must export it, and run its sidecar and a mesh gateway.";
            return new(Severity.Failure, Subject, $"{service}: no instance", fix);
        }

        const string AskPeer = "Run `consul status` in the peer. It names the failing check.";
        if (gateways[0].Service.Meta?.GetValueOrDefault(PeerMeta.HealthyInstances) == "0")
        {
            return new(Severity.Failure, Subject, $"{service}: no healthy instance behind the peer's gateways", AskPeer);
        }

        Finding health = HealthFindings.Of(Subject, $"the mesh gateways of {service}", gateways, onlyPassing: false, Severity.Failure);
        return health.Severity == Severity.Ok ? health : health with { Fix = AskPeer };
    }

    /// <summary>A mode without a healthy gateway is no failure, because the caller then dials the next hop itself.</summary>
    public IEnumerable<Finding> MeshGateways()
    {
        if (target.MeshGateway.Mode == MeshGatewayModes.Local)
        {
            yield return MeshGatewaysOf(datacenter: string.Empty, "the caller's datacenter");
        }

        if (target is { Peer: "", MeshGateway.Mode: MeshGatewayModes.Local or MeshGatewayModes.Remote })
        {
            yield return MeshGatewaysOf(target.Datacenter, target.Datacenter);
        }
    }

    /// <summary>The catalog lists terminating gateways as the mesh instances of a service, whether its own are healthy or not.</summary>
    public Finding BehindTerminatingGateway(string gateway)
    {
        string linked = $"{name}, behind the terminating gateway {gateway}";
        if (reader.Link(gateway, target.Service) is { } link && LinkedServiceTls.FindProblem(link) is { } problem)
        {
            string fix = $"Correct its link in the terminating-gateway entry: {problem}.";
            return new(Severity.Failure, Subject, $"{linked}: not served", fix);
        }

        List<ServiceEntry> instances = reader.PlainInstances(target.Service, target.Datacenter, target.Subset.Filter);
        if (instances.Count == 0 && reader.IsDestination(target.Service))
        {
            return new(Severity.Ok, Subject, $"{linked}: a destination, whose addresses are not checked");
        }

        return instances.Count == 0
            ? new(Severity.Failure, Subject, $"{linked}: no instance", "Register one, or correct its name in the gateway's entry.")
            : HealthFindings.Of(Subject, linked, instances, target.Subset.OnlyPassing, Severity.Failure);
    }

    public Finding PeerInstances()
    {
        if (reader.Peering(target.Peer) is not { } peering)
        {
            return new(Severity.Failure, Subject, $"there is no peering {target.Peer}", "`consul peering list` shows the names.");
        }

        // Asking such a peer for instances would only wait for a timeout.
        if (CheckState(peering) is { } inactive)
        {
            return inactive;
        }

        if (string.IsNullOrEmpty(peering.PeerTrustDomain))
        {
            string fix = "Start a mesh gateway in the peer. The servers of both clusters need release 2.1.";
            return new(Severity.Failure, Subject, $"the peer {target.Peer} has not sent its roots", fix);
        }

        return CheckExport(name, reader.PeerInstances(target.Service, target.Peer));
    }

    private Finding MeshGatewaysOf(string datacenter, string place)
    {
        List<ServiceEntry> gateways = reader.MeshGateways(datacenter);
        return gateways.Count == 0
            ? new(
                Severity.Warning,
                Subject,
                $"{place} has no mesh gateway, so calls to {name} bypass it",
                "Start one with `consul connect proxy -gateway=mesh -register`, or remove the MeshGateway mode.")
            : HealthFindings.Of(Subject, $"the mesh gateways of {place}", gateways, onlyPassing: false, Severity.Warning);
    }
}
