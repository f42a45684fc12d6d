using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>Carries out one step. Each may be repeated, and stopped in the middle: the next look sees how far it came.</summary>
public sealed class StepExecutor(KubeApi api, ConsulGateway consul)
{
    public async Task ExecuteAsync(Step step, ClusterState state, string image, CancellationToken cancellation)
    {
        ClusterLayout layout = state.Layout;
        switch (step)
        {
            case Rest or Wait or Stuck:
                return;
            case CreateServers create:
                await ApplyServersAsync(state, image, create.Replicas, cancellation).ConfigureAwait(false);
                return;
            case AddServer add:
                await ApplyServersAsync(state, image, add.Replicas, cancellation).ConfigureAwait(false);
                return;
            case RemoveServer remove:
                if (remove.PeerId is not null)
                {
                    await consul.RemovePeerAsync(AddressOf(state), remove.PeerId, cancellation).ConfigureAwait(false);
                }

                // At once: the leader would take a server that is alive in again.
                await ApplyServersAsync(state, image, remove.Replicas, cancellation).ConfigureAwait(false);
                return;
            case TransferLeadership transfer:
                await consul.TransferLeadershipAsync(AddressOf(state), transfer.ToId, cancellation).ConfigureAwait(false);
                return;
            case RestartServer restart:
                await api.DeleteAsync(KubeResources.Pods, layout.Namespace, restart.Name, cancellation, restart.Uid).ConfigureAwait(false);
                return;
            case ForgetMember forget:
                await consul.ForgetAsync(AddressOf(state), forget.Name, cancellation).ConfigureAwait(false);
                return;
            case SetMinQuorum set:
                await consul.SetMinQuorumAsync(AddressOf(state), set.Servers, cancellation).ConfigureAwait(false);
                return;
            case GrowVolume grow:
                var size = new JsonObject { ["storage"] = grow.Size.ToString(CultureInfo.InvariantCulture) };
                await api.MergeAsync(
                    KubeResources.PersistentVolumeClaims,
                    layout.Namespace,
                    grow.Claim,
                    new JsonObject { ["spec"] = new JsonObject { ["resources"] = new JsonObject { ["requests"] = size } } },
                    cancellation).ConfigureAwait(false);
                return;
            case DeleteVolume delete:
                await api.DeleteAsync(KubeResources.PersistentVolumeClaims, layout.Namespace, delete.Claim, cancellation).ConfigureAwait(false);
                return;
            case ReplaceStatefulSet:
                await api.DeleteAsync(
                    KubeResources.StatefulSets, layout.Namespace, layout.ServersName, cancellation, state.Servers?.Metadata.Uid, "Orphan").ConfigureAwait(false);
                return;
            case RecoverQuorum recover:
                // The template does it: each server without a leader is not ready and now outdated, so the next steps restart all of them.
                var recovery = new Recovery(Guid.NewGuid().ToString("N")[..12], recover.Survivor);
                await ServerObjects.StatefulSet(layout, image, state.Servers!.Spec.Replicas ?? 1, state.Servers, recovery, isBootstrapped: true).ApplyAsync(api, cancellation).ConfigureAwait(false);
                await api.MergeAsync(
                    ConsulCluster.Resource,
                    layout.Namespace,
                    layout.Name,
                    ClusterLayout.Without(Recovery.ConsentAnnotation),
                    cancellation).ConfigureAwait(false);
                return;
            default:
                throw new UnreachableException(step.ToString());
        }
    }

    private static string AddressOf(ClusterState state) =>
        state.Consul?.Address ?? throw new InvalidOperationException("a step that needs the leader was planned without one");

    private Task ApplyServersAsync(ClusterState state, string image, int replicas, CancellationToken cancellation) =>
        ServerObjects.StatefulSet(state.Layout, image, replicas, state.Servers, Recovery.Of(state.Servers?.Spec.Template.Metadata), state.Observed.IsBootstrapped).ApplyAsync(api, cancellation);
}
