using System.Globalization;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>What must hold at every step. <see cref="Goals"/> has what must hold in the end.</summary>
internal sealed class Invariants(World world)
{
    /// <summary>Long enough for a late failure, an election, and the replacement of the pods.</summary>
    private static readonly TimeSpan _spreadTimeMax = TimeSpan.FromMinutes(5);

    /// <summary>For servers and for agents: when at most one of them last had a template that fails late.</summary>
    private readonly Dictionary<bool, DateTime> _lastContained = new() { [true] = world.Now, [false] = world.Now };

    /// <summary>The members that have once reached all running servers.</summary>
    private readonly HashSet<ConsulProcess> _connected = [];

    private bool _wasReady;
    private bool _agentsStartAnew;
    private bool _hasProvenTemplate;

    /// <summary>Whether every acknowledged write is on a volume that stays, or that a pod keeps from being deleted.</summary>
    public bool KeepsData => world.Volumes.Exists(volume => volume.Data.Index >= Math.Max(1, world.Consul.Acknowledged)
        && (!world.IsDeleted(volume)
            || world.ServerPods.Any(pod => pod is { Node: not null, DeletedAt: null } && pod.Volume == volume && !world.IsSurplus(pod))));

    /// <summary>No change cuts a member off that was working. A new cluster gets its settings without stages.</summary>
    /// <remarks>No change waits for an agent without a kubelet, so that one may be cut off. A server may not, because it votes.</remarks>
    public void CheckMembers()
    {
        _wasReady |= world.Cluster.Status?.Phase == "Ready";
        if (!_wasReady)
        {
            return;
        }

        // Without the former CA's key, agents that have all stopped can only start with the new CA, before every server trusts it.
        bool lacksCertificate = world.HasLostAuthority && world.Api.Find(KubeResources.Secrets, "consul-client-cert") is null;
        _agentsStartAnew &= world.Cluster.Status?.Phase != "Ready";
        _agentsStartAnew |= lacksCertificate && !world.AgentPods.Any(static agent => agent.Process is not null);
        ConsulProcess[] members =
        [
            .. world.Consul.Processes.Where(static process => process is { HasJoined: true, Pod.IsStopping: false })
                .Where(process => process.Pod.IsServer || !process.HasLostKubelet)

                // To wait for a deleted server that no kubelet stops would keep all others from starting with a new CA.
                .Where(process => !(world.HasLostAuthority && process is { HasLostKubelet: true, Pod.DeletedAt: not null })),
        ];
        ConsulProcess[] servers = Array.FindAll(members, static member => member.Pod.IsServer);
        foreach (ConsulProcess member in members)
        {
            if (Array.Find(servers, server => world.Consul.Obstacle(member, server) is not null) is { } server)
            {
                bool isStarting = _agentsStartAnew && !member.Pod.IsServer && !_connected.Contains(member);
                world.Require(isStarting, $"{member.Pod.Name} is cut off from {server.Pod.Name}: {world.Consul.Obstacle(member, server)}");
            }
            else if (servers.Length > 0)
            {
                _connected.Add(member);
            }
        }
    }

    /// <summary>An unproven template stays on at most one server and one agent, whoever deletes pods.</summary>
    /// <remarks>While a node is not well, the quorum may need a server that has it.</remarks>
    public void CheckSpread()
    {
        // A cluster that is created with a bad template has no proven one.
        // The status is still Ready just after its only server has been deleted.
        _hasProvenTemplate |= world.Cluster.Status?.Phase == "Ready"
            && world.ServerPods.Any(static pod => pod is { Works: true, Node.HasKubelet: true })
            && !world.Pods.Any(FailsLate);
        bool isExcused = !_hasProvenTemplate || world.HadMistake;
        foreach (bool ofServers in (bool[])[true, false])
        {
            SimulatedPod[] failing = [.. world.Pods.Where(pod => pod.IsServer == ofServers && FailsLate(pod))];
            bool isNeeded = ofServers && world.ServerPods.Any(static pod => pod.Node is not { HasKubelet: true });
            if (failing.Length <= 1 || isExcused || isNeeded)
            {
                _lastContained[ofServers] = world.Now;
            }

            string names = string.Join(", ", failing.Select(static pod => pod.Name));
            world.Require(world.Now - _lastContained[ofServers] < _spreadTimeMax, $"an unproven template stays on {names}");
        }

        static bool FailsLate(SimulatedPod pod) => pod is { DeletedAt: null, Node.HasKubelet: true }
            and ({ LateFailure: not null } or { IsServer: true, Container.Image: BadTemplates.LeakingImage });
    }

    /// <summary>A bad template stops early: no working pod is replaced while a whole batch fails with it on healthy nodes.</summary>
    public void CheckReplacement(SimulatedPod pod)
    {
        V1PodTemplateSpec? template = pod.IsServer
            ? world.Api.Find(KubeResources.StatefulSets, World.Servers)?.Spec.Template
            : world.Api.Find(KubeResources.DaemonSets, World.Agents)?.Spec.Template;
        if (!pod.Works || template is null || SimulatedPod.RevisionOf(template) == pod.Revision)
        {
            return;
        }

        bool isKnown = !world.Api.HasOldRole && world.Cluster.Spec.Rollout is not { Trial: false } && _wasReady && !world.HadMistake;
        world.Require(!isKnown || BadTemplates.RefusalOf(template.Spec) is null, $"{pod.Name} is stopped for a pod that is refused");

        string revision = SimulatedPod.RevisionOf(template);

        // If a user has restarted all servers with a bad image, that is the one to fall back to until its successor is proven.
        bool fallsBack = world.HadMistake && world.Cluster.Spec.Image != BadTemplates.LeakingImage;
        if (pod is { IsServer: true, Container.Image: not BadTemplates.LeakingImage } && !fallsBack
            && template.Spec.Containers[0].Image == BadTemplates.LeakingImage)
        {
            bool isFirst = !world.ServerPods.Any(
                static other => other is { DeletedAt: null, Node.HasKubelet: true, Container.Image: BadTemplates.LeakingImage });
            world.Require(isFirst, $"a bad change costs a second server, {pod.Name}");
        }

        int failing = world.Pods.Count(other => other.Revision == revision && other.DeletedAt is null && HasBadTemplate(other));
        int pace = pod.IsServer ? 1 : int.Parse(world.Cluster.Spec.Agents.MaxUnavailable!.Value, CultureInfo.InvariantCulture);
        world.Require(failing < pace, $"the working {pod.Name} is replaced, although {failing} pods show that the template is bad");
    }

    /// <summary>The status never says that a change is in effect while it is not.</summary>
    public void CheckStatus()
    {
        ConsulCluster cluster = world.Cluster;
        ConsulClusterStatus status = cluster.Status!;
        bool Says(string type) => status.Conditions!.Any(condition => condition.Type == type && condition.Status == "True");
        world.Require(!Says("QuorumHealthy") || world.Consul.Leader is not null, "the status says QuorumHealthy without a leader");
        if (!Says("Ready") || status.ObservedGeneration != cluster.Metadata.Generation)
        {
            return;
        }

        int partition = cluster.Spec.Servers.UpdatePartition;
        foreach (SimulatedPod pod in world.Pods.Where(pod => pod.Works && !(Ownership.OrdinalOf(pod.Name, World.Servers) < partition)))
        {
            string? lack = Goals.LackOfTemplate(pod.Process!, cluster.Spec)
                ?? Goals.LackOfTlsOrAcls(pod.Process!, cluster.Spec)
                ?? Goals.LackOfEncryption(pod.Process!, cluster.Spec);
            world.Require(lack is null, $"the status says Ready, but {lack}");
        }
    }

    private bool HasBadTemplate(SimulatedPod pod)
    {
        SimulatedNode? node = pod.Node ?? pod.Target;
        bool isBad = pod.Container.Image is BadTemplates.MissingImage or BadTemplates.CrashingImage or BadTemplates.IdleImage
            || BadTemplates.IsTooLarge(pod.Content.Spec)
            || world.ConfigurationOf(pod.Content.Spec)?.ContainsKey(BadTemplates.UnknownSetting) == true;
        return isBad && !pod.IsReady && node is null or { IsHealthy: true, IsSuspect: false };
    }
}
