using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Follows Kubernetes's pkg/controller/daemon: podsShouldBeOnNode, rollingUpdate without a surge, and the status.</summary>
internal sealed class DaemonSetController(World world)
{
    private int _created;

    public void Step()
    {
        if (world.Api.Find(KubeResources.DaemonSets, World.Agents) is not { } set)
        {
            return;
        }

        V1PodTemplateSpec template = set.Spec.Template;
        string revision = SimulatedPod.RevisionOf(template);
        SimulatedNode[] wanted = [.. world.Nodes.Where(node => node.Admits(template.Spec))];
        foreach (SimulatedPod misplaced in world.AgentPods.Where(pod => !pod.Target!.Selects(template.Spec)).ToList())
        {
            world.Delete(misplaced, "the DaemonSet");
        }

        // A terminating pod counts, so its node gets no other one until its kubelet has confirmed the end.
        foreach (SimulatedNode node in wanted.Where(node => world.AgentOf(node) is null && world.RefusalOf(template.Spec) is null))
        {
            Create(set, node);
        }

        if (set.Spec.UpdateStrategy?.Type != "OnDelete")
        {
            RollingUpdate(wanted, revision, TimeSpan.FromSeconds(set.Spec.MinReadySeconds ?? 0));
        }

        SimulatedPod[] pods = [.. wanted.Select(world.AgentOf).OfType<SimulatedPod>()];
        var status = new JsonObject
        {
            ["observedGeneration"] = set.Metadata.Generation,
            ["desiredNumberScheduled"] = wanted.Length,
            ["currentNumberScheduled"] = pods.Length,
            ["numberReady"] = pods.Count(static pod => pod.IsReady),
            ["numberAvailable"] = pods.Count(static pod => pod.IsReady),
            ["updatedNumberScheduled"] = pods.Count(pod => pod.Revision == revision),
        };
        world.Api.Patch(KubeResources.DaemonSets, World.Agents, new JsonObject { ["status"] = status });
    }

    private void Create(V1DaemonSet set, SimulatedNode node)
    {
        var pod = new SimulatedPod($"{World.Agents}-{node.Name}-{++_created}", set.Spec.Template, world.Now) { Target = node };
        pod.Content.Metadata.Labels["pod-template-generation"] = set.Metadata.Annotations[SimulatedApiServer.TemplateGeneration];
        var name = new V1NodeSelectorRequirement { Key = "metadata.name", OperatorProperty = "In", Values = [node.Name] };
        var required = new V1NodeSelector { NodeSelectorTerms = [new V1NodeSelectorTerm { MatchFields = [name] }] };
        pod.Content.Spec.Affinity = new V1Affinity { NodeAffinity = new() { RequiredDuringSchedulingIgnoredDuringExecution = required } };
        world.Add(pod);
    }

    /// <summary>Old pods that are unavailable go at once. Every node without an available pod uses up the budget for the others.</summary>
    private void RollingUpdate(SimulatedNode[] nodes, string revision, TimeSpan minReady)
    {
        bool IsAvailable(SimulatedPod pod) => world.Now - pod.ReadySince >= minReady;
        SimulatedPod[] pods = [.. nodes.Select(world.AgentOf).OfType<SimulatedPod>().Where(static pod => pod.DeletedAt is null)];
        int unavailable = nodes.Length - pods.Count(IsAvailable);
        List<SimulatedPod> old = [.. pods.Where(pod => pod.Revision != revision)];
        world.Random.Shuffle(old);
        IEnumerable<SimulatedPod> candidates = old.Where(IsAvailable).Take(MaxUnavailable(nodes.Length) - unavailable);
        foreach (SimulatedPod pod in old.Where(pod => !IsAvailable(pod)).Concat(candidates).ToList())
        {
            world.Replace(pod, "the DaemonSet");
        }
    }

    private int MaxUnavailable(int nodes)
    {
        JsonNode? strategy = world.Api.FindJson(KubeResources.DaemonSets, World.Agents)!["spec"]!["updateStrategy"];
        string text = strategy?["rollingUpdate"]?["maxUnavailable"]?.ToString() ?? "1";
        int number = int.Parse(text.TrimEnd('%'), CultureInfo.InvariantCulture);
        return Math.Max(1, text.EndsWith('%') ? (int)Math.Ceiling(nodes * number / 100.0) : number);
    }
}
