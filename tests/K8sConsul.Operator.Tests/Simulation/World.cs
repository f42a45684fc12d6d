using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Gossip;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>One ConsulCluster in a model of Kubernetes. Only the operator is real. All chance comes from the seed.</summary>
internal sealed class World : IAsyncDisposable
{
    public const string Name = "consul";
    public const string Servers = Name + "-server";
    public const string Agents = Name + "-client";

    private const int StepsMax = 800;

    private static readonly DateTime _start = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly List<string> _history = [];
    private readonly Dictionary<(string, string), TlsFiles> _certificates = [];
    private readonly StatefulSetController _statefulSets;
    private readonly DaemonSetController _daemonSets;
    private readonly Scheduler _scheduler;
    private readonly Kubelets _kubelets;
    private Invariants _invariants;
    private string? _violation;
    private string? _phase;
    private int _nodes;

    /// <param name="spec">The members of a YAML flow mapping.</param>
    public World(SeededRandom random, int nodes, bool hasLocalVolumes, string spec)
    {
        Random = random;
        Api = new SimulatedApiServer(Time)
        {
            OnPodDeletion = name => Replace(Pods.Single(pod => pod.Name == name), "the operator"),
            AllowsEviction = name => AllowsEviction(Pods.Single(pod => pod.Name == name)),
            Admission = pod => RefusalOf(pod) ?? (Jobs!.IsBlocked ? "exceeded quota: q" : null),
        };
        Consul = new SimulatedConsul(this);
        Operator = new SimulatedOperator(this);
        _statefulSets = new StatefulSetController(this);
        _daemonSets = new DaemonSetController(this);
        Jobs = new JobController(this);
        _scheduler = new Scheduler(this, hasLocalVolumes);
        _kubelets = new Kubelets(this);
        _invariants = new Invariants(this);

        Log($"volumes are {(hasLocalVolumes ? "local" : "on the network")}");
        for (int node = 0; node < nodes; node++)
        {
            AddNode(isVirtual: false);
        }

        // Forwarding would make the operator ask the machine's resolver.
        Api.Put(ConsulCluster.Resource, new ConsulCluster { Metadata = { Name = Name }, Spec = { Dns = { Forwarding = "off" } } });
        Change(spec);
    }

    public SeededRandom Random { get; }

    public FakeTimeProvider Time { get; } = new(new DateTimeOffset(_start));

    public DateTime Now => Time.GetUtcNow().UtcDateTime;

    public SimulatedApiServer Api { get; }

    public SimulatedConsul Consul { get; private set; }

    public JobController Jobs { get; }

    public SimulatedOperator Operator { get; }

    public List<SimulatedNode> Nodes { get; } = [];

    public List<SimulatedPod> Pods { get; } = [];

    public List<SimulatedVolume> Volumes { get; } = [];

    public IEnumerable<SimulatedPod> ServerPods => Pods.Where(static pod => pod.IsServer);

    public IEnumerable<SimulatedPod> AgentPods => Pods.Where(static pod => !pod.IsServer);

    public ConsulCluster Cluster => Api.Find(ConsulCluster.Resource, Name)!;

    /// <summary>An admission policy that refuses every pod, or null.</summary>
    public string? Policy { get; set; }

    /// <summary>The user has destroyed something on which the canaries rely, such as a workload or a Secret.</summary>
    public bool HadMistake { get; set; }

    public DateTime? OperatorKilledAt { get; set; }

    /// <summary>The user has deleted the CA's key.</summary>
    public bool HasLostAuthority { get; set; }

    public string History => string.Join('\n', _history);

    /// <summary>Lets a few seconds pass, in which every part acts once.</summary>
    /// <exception cref="ViolationException">An invariant does not hold.</exception>
    public async Task StepAsync()
    {
        Time.Advance(TimeSpan.FromSeconds(2 + Random.Next(7)));
        _kubelets.Step();
        _statefulSets.Step();
        _daemonSets.Step();
        Jobs.Step();
        _scheduler.Step();
        Consul.Step();
        _kubelets.Probe();
        _invariants.CheckMembers();
        _invariants.CheckSpread();

        bool hadQuorum = Consul is { KeepsQuorum: true, Voters: > 2 };
        bool hadData = _invariants.KeepsData;
        bool hasNewStatus = await Operator.StepAsync();
        Require(!hadData || _invariants.KeepsData, "a step of the operator destroys the last copy of the data");
        Require(!hadQuorum || Consul.KeepsQuorum || Cluster.Spec.Hibernated == true, "a step of the operator costs the quorum");
        if (hasNewStatus)
        {
            LogPhase();
            _invariants.CheckStatus();
        }

        if (_violation is not null)
        {
            throw new ViolationException(_violation);
        }
    }

    public async Task RunUntilAsync(Func<bool> isReached)
    {
        for (int step = 0; !isReached(); step++)
        {
            Assert.True(step < StepsMax, History);
            await StepAsync();
        }
    }

    /// <summary>Makes the present step fail at its end. The controller would catch an exception.</summary>
    public void Require(bool holds, string violation)
    {
        if (!holds && _violation is null)
        {
            _violation = violation;
            Log("VIOLATION: " + violation);
        }
    }

    public void Log(string line) => _history.Add($"{Now - _start:c} {line}");

    /// <param name="spec">The members of a YAML flow mapping, as a merge patch.</param>
    public void Change(string spec)
    {
        Log("USER: " + spec);
        Api.Patch(ConsulCluster.Resource, Name, Yaml.ToJson($"spec: {{{spec}}}"));
    }

    public void Annotate(string name, string value)
    {
        Log($"USER: annotation {name}={value}");
        var annotations = new JsonObject { ["k8sconsul.io/" + name] = value };
        Api.Patch(ConsulCluster.Resource, Name, new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } });
    }

    public void AddNode(bool isVirtual)
    {
        Nodes.Add(new SimulatedNode($"{(isVirtual ? "virtual" : "node")}{++_nodes}", isVirtual));
        Log($"NODE: {Nodes[^1].Name} appears");
    }

    public void Stop(SimulatedNode node)
    {
        Log($"NODE: {node.Name} stops");
        node.SilentSince ??= Now;
        foreach (SimulatedPod pod in Pods.Where(pod => pod.Node == node))
        {
            pod.Process = null;
        }
    }

    /// <summary>The node's kubelet dies, or loses the API server. Its processes go on, and still reach the others.</summary>
    public void StopKubelet(SimulatedNode node)
    {
        Log($"NODE: {node.Name} loses its kubelet");
        node.SilentSince ??= Now;
        foreach (ConsulProcess process in Consul.Processes.Where(process => process.Pod.Node == node))
        {
            process.HasLostKubelet = true;
        }
    }

    public void Crash(SimulatedPod pod) => _kubelets.Crash(pod, "Error");

    /// <summary>As a drain does.</summary>
    public void Evict(SimulatedPod server)
    {
        if (AllowsEviction(server))
        {
            Delete(server, "a drain");
        }
    }

    public string? RefusalOf(V1PodSpec pod) => Policy ?? BadTemplates.RefusalOf(pod);

    public void Fill(SimulatedNode node)
    {
        Log($"NODE: {node.Name} is full");
        node.IsFull = true;
    }

    public void Heal(SimulatedNode node)
    {
        Log($"NODE: {node.Name} is well again");
        node.HadUnseenOutage = node.SilentSince <= OperatorKilledAt && !node.IsSeenUnreachable;
        node.IsSeenUnreachable = false;
        node.SilentSince = null;
        node.IsFull = false;
        node.IsSuspect = AgentOf(node) is not { Works: true };
    }

    /// <summary>Deletes the Node. Kubernetes then deletes its pods, and its local volumes are lost.</summary>
    public void Vanish(SimulatedNode node)
    {
        Log($"NODE: {node.Name} vanishes");
        Nodes.Remove(node);
        foreach (SimulatedPod pod in Pods.Where(pod => pod.Node == node || pod.Target == node).ToList())
        {
            Remove(pod);
        }
    }

    public SimulatedPod? AgentOf(SimulatedNode node) => Pods.Find(pod => pod.Target == node);

    /// <summary>Whether the StatefulSet will delete a server's pod.</summary>
    public bool IsSurplus(SimulatedPod server) =>
        Ownership.OrdinalOf(server.Name, Servers) >= Api.Find(KubeResources.StatefulSets, Servers)?.Spec.Replicas;

    public void Add(SimulatedPod pod)
    {
        Pods.Add(pod);
        Publish(pod);
    }

    public void Publish(SimulatedPod pod) => Api.Put(KubeResources.Pods, pod.Content);

    /// <summary>Deletes a pod so that it comes back with the present template.</summary>
    public void Replace(SimulatedPod pod, string by)
    {
        _invariants.CheckReplacement(pod);
        Delete(pod, by);
    }

    public void Delete(SimulatedPod pod, string by)
    {
        if (pod.DeletedAt is not null)
        {
            return;
        }

        Log($"{pod.Name} is deleted by {by}");
        pod.DeletedAt = Now;
        if (pod.Node is null)
        {
            Remove(pod);
            return;
        }

        pod.Content.Metadata.DeletionGracePeriodSeconds = pod.Content.Spec.TerminationGracePeriodSeconds;
        pod.Content.Metadata.DeletionTimestamp = Now.AddSeconds(pod.Content.Spec.TerminationGracePeriodSeconds!.Value);
        Publish(pod);
    }

    public void Remove(SimulatedPod pod)
    {
        Pods.Remove(pod);
        Api.Remove(KubeResources.Pods, pod.Name);
    }

    public string? SecretEntry(string secret, string entry) => Api.Find(KubeResources.Secrets, secret).Entry(entry);

    public bool IsLost(SimulatedVolume volume) => volume.Node is not null && !Nodes.Contains(volume.Node);

    public bool IsDeleted(SimulatedVolume volume) =>
        Api.Find(KubeResources.PersistentVolumeClaims, volume.Claim)!.Metadata.DeletionTimestamp is not null;

    /// <returns>The settings of the ConfigMap that the pod mounts. Null: it does not exist.</returns>
    public JsonObject? ConfigurationOf(V1PodSpec pod)
    {
        if (Api.Find(KubeResources.ConfigMaps, pod.Volumes.Single(static volume => volume.Name == "config").ConfigMap.Name) is not { } map)
        {
            return null;
        }

        IEnumerable<KeyValuePair<string, JsonNode?>> settings = map.Data.Values.SelectMany(static text => JsonNode.Parse(text)!.AsObject());
        return new JsonObject(settings.Select(static pair => KeyValuePair.Create(pair.Key, pair.Value?.DeepClone())));
    }

    /// <summary>Deletes the ConsulCluster with all that it owns, and applies it again.</summary>
    public void Recreate(bool keepsVolumes)
    {
        Log($"USER: the cluster is created again, {(keepsVolumes ? "over its" : "with new")} volumes");
        ConsulClusterSpec spec = Cluster.Spec;
        Api.Remove(ConsulCluster.Resource, Name);
        Api.Remove(KubeResources.StatefulSets, Servers);
        Api.Remove(KubeResources.DaemonSets, Agents);
        Pods.ToList().ForEach(Remove);
        foreach (string secret in Api.NamesOf(KubeResources.Secrets).Except(["consul-acl", "consul-gossip"]))
        {
            Api.Remove(KubeResources.Secrets, secret);
        }

        if (!keepsVolumes)
        {
            Volumes.ForEach(volume => Api.Remove(KubeResources.PersistentVolumeClaims, volume.Claim));
            Volumes.Clear();
            Consul = new SimulatedConsul(this);
        }

        _invariants = new Invariants(this);
        Api.Put(ConsulCluster.Resource, new ConsulCluster { Metadata = { Name = Name }, Spec = spec });
    }

    /// <returns>Null: the Secret does not exist.</returns>
    public TlsFiles? CertificateIn(string secret)
    {
        if (Api.Find(KubeResources.Secrets, secret) is null)
        {
            return null;
        }

        (string Own, string Bundle) files = (SecretEntry(secret, "tls.crt")!, SecretEntry(secret, "ca.crt")!);
        if (!_certificates.TryGetValue(files, out TlsFiles? parsed))
        {
            parsed = TlsFiles.Parse(files.Own, files.Bundle);
            _certificates[files] = parsed;
        }

        return parsed;
    }

    public async ValueTask DisposeAsync()
    {
        await Operator.DisposeAsync();
        Api.Dispose();
    }

    private bool AllowsEviction(SimulatedPod server)
    {
        if (Api.FindJson(KubeResources.PodDisruptionBudgets, Servers)?["spec"] is not { } budget)
        {
            return true;
        }

        string[] exempt = [.. budget["selector"]!["matchExpressions"]?[0]!["values"]!.AsArray().GetValues<string>() ?? []];
        int others = ServerPods.Count(pod => pod != server && !exempt.Contains(pod.Name) && pod is { IsReady: true, DeletedAt: null });
        return exempt.Contains(server.Name)
            || others >= Api.Find(KubeResources.StatefulSets, Servers)?.Spec.Replicas - (int)budget["maxUnavailable"]!;
    }

    private void LogPhase()
    {
        ConsulClusterStatus status = Cluster.Status!;
        if (status.Phase != _phase)
        {
            _phase = status.Phase;
            Log($"status: {status.Phase} {status.Message}");
        }
    }
}

internal sealed class ViolationException(string violation) : Exception(violation);
