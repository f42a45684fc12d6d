using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Go;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Exposes the servers to machines, and decides whether they accept any. It runs after the stages have advanced.</summary>
internal sealed class MachinesReconciler(KubeApi api, ObjectApplier objects) : ISubReconciler
{
    public string Name => "Machines";

    /// <summary>Repeats the rules of the CRD, and adds the others.</summary>
    /// <returns>Null if the spec is valid, or accepts no machines.</returns>
    public static string? WhyInvalid(ConsulClusterSpec spec) => spec switch
    {
        { Machines: not { Enabled: true } } => null,
        { Tls: { Mode: "off" } or { Verify: false } } => MachinesSpec.NeedsTls,
        { Acl: not { Enabled: true, DefaultPolicy: "deny" } } => MachinesSpec.NeedsAcls,
        { Gossip.Encryption: false } => MachinesSpec.NeedsGossipKey,
        { Migration: not null } => "machines cannot be combined with migration: turn it on after the migration has ended",
        { Federation.PrimaryDatacenter: { Length: > 0 } primary } when primary != spec.Datacenter =>
            "machines cannot be combined with federation.primaryDatacenter: a secondary datacenter issues no join tokens",
        { Machines.Address: { } address } when !HostText.IsValid(address) =>
            $"machines.address: \"{address}\" is not a DNS name or an IP address without a port",
        _ => null,
    };

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.Servers;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        if (context.Cluster.Spec.Machines is not { Enabled: true } machines)
        {
            if (context.Reports.Machines is not null)
            {
                await objects.SetAsync(layout, MachineObjects.Service(layout), isWanted: false, cancellation);
                context.Reports.Machines = null;
            }

            context.Layout = layout with { JoinAddress = null };
            return;
        }

        // SpecValidator has reported it, and keeps the pods as they are.
        if (WhyInvalid(context.Cluster.Spec) is not null)
        {
            return;
        }

        context.Reports.Machines ??= new MachinesStatus();
        await objects.SetAsync(layout, MachineObjects.Service(layout), isWanted: true, cancellation);
        string name = MachineObjects.ServiceName(layout);
        V1Service? service = await api.Cache.GetAsync(KubeResources.Services, layout.Namespace, name, cancellation);

        // A load balancer that lacks its address for a while must not stop the renewal of the machines' certificates.
        string? address = MachineObjects.AddressOf(machines, service) ?? layout.JoinAddress;
        if (address is null)
        {
            context.Refusals.Add(new Problem(
                "NoJoinAddress", $"machines cannot join until the Service {name} has an address: wait for it, or set machines.address"));
        }

        bool isSecured = layout is { Tls: TlsStage.VerifyIncoming, Access: AccessStage.On, Gossip.Stage: GossipStage.On };
        context.Layout = layout with { JoinAddress = isSecured ? address : null };
        context.Reports.Machines = new MachinesStatus { Address = context.Layout.JoinAddress };
    }
}
