using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>What the operator must reach with a good spec. Each method returns what is still lacking, or null.</summary>
internal sealed class Goals(World world)
{
    private ConsulClusterSpec Spec => world.Cluster.Spec;

    public static string? LackOfTemplate(ConsulProcess process, ConsulClusterSpec spec) =>
        process.Pod.Container.Image == spec.Image && process.LogLevel.Equals(spec.LogLevel, StringComparison.OrdinalIgnoreCase)
            ? null
            : $"{process.Pod.Name} is not updated: it has {process}";

    public static string? LackOfTlsOrAcls(ConsulProcess process, ConsulClusterSpec spec) =>
        process.Tls == (spec.Tls.Mode == "off" ? TlsStage.Off : TlsStage.VerifyIncoming)
        && process.AclPolicy == (spec.Acl.Enabled ? "deny" : null)
            ? null
            : $"{process.Pod.Name} lacks a stage of TLS or ACLs: it has {process}";

    public static string? LackOfEncryption(ConsulProcess process, ConsulClusterSpec spec) =>
        process.Gossip == (spec.Gossip.Encryption ? GossipStage.On : GossipStage.Off)
            ? null
            : $"{process.Pod.Name} lacks a stage of gossip encryption: it has {process}";

    /// <summary>Whenever a quorum can run, every change reaches all healthy nodes.</summary>
    /// <remarks>
    /// There are exceptions. No server restarts if the quorum needs it, and gossip encryption and its key wait for every server. A server
    /// or several agents that fit no node look like a bad template, so they may stop their rollout. TLS, ACLs and the CA wait for a
    /// server that runs without its kubelet: it cannot follow them, and must not be cut off. Agents wait for a server to prove their image.
    /// </remarks>
    public string? LackOnHealthyNodes()
    {
        SimulatedConsul consul = world.Consul;
        SimulatedPod[] servers = [.. world.ServerPods.Where(CanRun)];
        bool allCanRun = servers.Length == world.ServerPods.Count();
        int voters = servers.Count(server => consul.IsVoter(server.Volume!.Data));
        if (!allCanRun && voters < consul.Majority && consul.Leader is null)
        {
            return null;
        }

        if (consul.Leader is null)
        {
            return "there is no leader, although a quorum can run";
        }

        if (world.Nodes.Find(node => node.IsHealthy && world.AgentOf(node) is null) is { } empty)
        {
            return $"{empty.Name} has no agent";
        }

        SimulatedPod[] agents = [.. world.AgentPods.Where(CanRun)];
        if (servers.Concat(agents).FirstOrDefault(static pod => !pod.Works) is { } idle)
        {
            return $"{idle.Name} does not work";
        }

        bool isStopped =
            world.Cluster.Status?.Conditions!.Any(static it => it is { Type: "SpecApplied", Reason: "RolloutStopped" }) == true;
        if (isStopped && world.AgentPods.Count(static pod => pod is { Node: null, Target.IsFull: true }) > 1)
        {
            return null;
        }

        bool canRestart = allCanRun || (voters > consul.Majority && world.ServerPods.All(static pod => pod.Node is not null));
        bool canChangeStage = canRestart && consul.Servers.All(static server => server.Pod.Node!.HasKubelet);
        SimulatedPod[] all = [.. servers, .. agents];
        bool awaitsImage = !canRestart && Array.Exists(agents, agent => agent.Container.Image != Spec.Image);
        return First(canRestart ? all : agents, process => awaitsImage ? null : LackOfTemplate(process, Spec))
            ?? First(canChangeStage ? all : [], process => LackOfTlsOrAcls(process, Spec) ?? LackOfCertificate(process))
            ?? First(allCanRun ? all : [], process => LackOfEncryption(process, Spec) ?? LackOfKey(process));
    }

    /// <summary>When all nodes are well, those that were away have caught up, and the status says so.</summary>
    public string? LackOfRest()
    {
        if (LackOnHealthyNodes() is { } lack)
        {
            return lack;
        }

        if (world.Consul.Voters != Spec.Servers.Replicas || world.ServerPods.Count() != Spec.Servers.Replicas)
        {
            return $"there are {world.ServerPods.Count()} servers and {world.Consul.Voters} voters, instead of {Spec.Servers.Replicas}";
        }

        if (world.Consul.Members.Except(world.Consul.Processes.Select(SimulatedConsul.NameOf)).FirstOrDefault() is { } gone)
        {
            return $"{gone} is gone, but still a member";
        }

        return world.Cluster.Status is { Phase: "Ready" } ? null : "the status is not Ready";
    }

    /// <summary>A pod that fits no node only because of an earlier, bad template must be replaced.</summary>
    private static bool CanRun(SimulatedPod pod) => pod.Node?.HasKubelet ?? BadTemplates.IsTooLarge(pod.Content.Spec);

    private static string? First(SimulatedPod[] pods, Func<ConsulProcess, string?> lackOf) =>
        pods.Select(pod => lackOf(pod.Process!)).FirstOrDefault(static lack => lack is not null);

    private string? LackOfKey(ConsulProcess process) =>
        process.Keyring is [var key, ..]
        && (IsRotating("rotate-gossip-key", "consul-gossip", "next") || key != world.SecretEntry("consul-gossip", "key"))
            ? $"{process.Pod.Name} lacks the last gossip key"
            : null;

    private string? LackOfCertificate(ConsulProcess process)
    {
        string mounted = (process.Pod.IsServer ? World.Servers : World.Agents) + "-cert";
        return process.Certificate is { } certificate
            && (IsRotating("rotate-authority", "consul-ca-key", "next.crt") || certificate != world.CertificateIn(mounted))
            ? $"{process.Pod.Name} lacks the last certificate"
            : null;
    }

    private bool IsRotating(string request, string secret, string entry) =>
        world.Cluster.Metadata.Annotation("k8sconsul.io/" + request) is not null || world.SecretEntry(secret, entry) is not null;
}
