using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Follows Kubernetes's pkg/controller/statefulset with the policies Parallel and OnDelete, and protects claims in use.</summary>
internal sealed class StatefulSetController(World world)
{
    public void Step()
    {
        ReleaseClaims();
        if (world.Api.Find(KubeResources.StatefulSets, World.Servers) is not { } set)
        {
            return;
        }

        world.Require(set.Spec is { PodManagementPolicy: "Parallel", UpdateStrategy.Type: "OnDelete" }, "the model lacks these policies");
        bool isDeleted = set.Metadata.DeletionTimestamp is not null;
        string[] names = [.. Enumerable.Range(0, isDeleted ? 0 : set.Spec.Replicas!.Value).Select(static it => $"{World.Servers}-{it}")];
        foreach (SimulatedPod surplus in world.ServerPods.Where(pod => !names.Contains(pod.Name)).ToList())
        {
            world.Delete(surplus, "the StatefulSet");
        }

        // A name is free only when its last pod is gone, which needs that pod's kubelet.
        foreach (string name in names.Except(world.ServerPods.Select(static pod => pod.Name)).ToList())
        {
            Create(set, name);
        }

        if (isDeleted && !world.ServerPods.Any())
        {
            world.Api.Remove(KubeResources.StatefulSets, World.Servers);
            return;
        }

        var status = new JsonObject
        {
            ["observedGeneration"] = set.Metadata.Generation,
            ["replicas"] = world.ServerPods.Count(),
            ["updateRevision"] = SimulatedPod.RevisionOf(set.Spec.Template),
        };
        world.Api.Patch(KubeResources.StatefulSets, World.Servers, new JsonObject { ["status"] = status });
    }

    private void Create(V1StatefulSet set, string name)
    {
        string claim = "data-" + name;
        SimulatedVolume? volume = world.Volumes.Find(known => known.Claim == claim);
        if (volume is null)
        {
            volume = new SimulatedVolume(claim);
            world.Volumes.Add(volume);
            world.Api.Put(KubeResources.PersistentVolumeClaims, new V1PersistentVolumeClaim
            {
                Metadata = new() { Name = claim, Labels = set.Spec.Selector.MatchLabels, Finalizers = ["kubernetes.io/pvc-protection"] },
                Spec = set.Spec.VolumeClaimTemplates[0].Spec,
            });
        }

        if (!world.IsDeleted(volume) && world.RefusalOf(set.Spec.Template.Spec) is null)
        {
            world.Add(new SimulatedPod(name, set.Spec.Template, world.Now) { Volume = volume });
        }
    }

    /// <summary>Only a scheduled pod protects its claim.</summary>
    private void ReleaseClaims()
    {
        foreach (SimulatedVolume volume in world.Volumes.Where(world.IsDeleted).ToList())
        {
            if (!world.ServerPods.Any(pod => pod.Volume == volume && pod.Node is not null))
            {
                world.Volumes.Remove(volume);
                world.Api.Remove(KubeResources.PersistentVolumeClaims, volume.Claim);
            }
        }
    }
}
