using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>The state of one reconcile, which each sub-reconciler passes to the next and finally to the status.</summary>
internal sealed class ReconcileContext(ClusterState state, string image)
{
    private Workloads _blocked;
    private Step? _step;

    public ClusterState State { get; set; } = state;

    public ConsulCluster Cluster => State.Cluster;

    public string Image { get; } = image;

    /// <summary>The names of the servers whose release shows what <see cref="Image"/> can do.</summary>
    public IEnumerable<string> ReadyServersOfImage =>
        State.ServerPods.Where(pod => ClusterReader.IsReady(pod) && IsOfImage(pod)).Select(pod => pod.Name());

    /// <summary>What objects are rendered from. It starts as observed, and sub-reconcilers advance its stages.</summary>
    public ClusterLayout Layout { get; set; } = state.Layout;

    /// <summary>No leader was ever elected, so settings need no staging.</summary>
    public bool IsNew => !State.Observed.IsBootstrapped;

    /// <summary>For a failed security setting: a running cluster keeps its stage, and a new one must not start without it.</summary>
    public Workloads AllIfNew => IsNew ? Workloads.All : Workloads.None;

    public Wanted Wanted { get; } = new()
    {
        Replicas = state.Cluster.Spec.Servers.Replicas,
        UpdatePartition = state.Cluster.Spec.Servers.UpdatePartition,
        VolumeSize = state.Cluster.Spec.Servers.Storage.Size.ToInt64(),
        StorageClass = state.Cluster.Spec.Servers.Storage.StorageClassName is { Length: > 0 } name ? name : null,
        DeletesVolumes = state.Cluster.Spec.Servers.Storage.Retention == "Delete",
        RecoversQuorum = state.Cluster.Metadata.Annotation(Recovery.ConsentAnnotation) == state.Cluster.Metadata.Uid,
    };

    /// <summary>The one change to the servers in this reconcile: that of <see cref="ServerPlan"/>, unless another was set.</summary>
    public Step Step
    {
        get => _step ?? (Cluster.Spec.Paused ? new Rest() : ServerPlan.Next(Wanted, State.Observed));
        set => _step = value;
    }

    /// <summary>A change in progress that needs no step of the servers right now.</summary>
    public Wait? Rollout { get; set; }

    /// <summary>A step that only tidies up does not hide a change that is still to come, and no change hides what it waits for.</summary>
    public Step ReportedStep => Step switch
    {
        Rest when Rollout == GossipRotation.WaitForServers && ServerHealth.Unhealthy(State) is not null => Step,
        Rest or WaitForNode or ForgetMember or SetMinQuorum when Rollout is not null => Rollout,
        ForgetMember or SetMinQuorum when ServerPlan.Outdated(Wanted, State.Observed) is [_, ..] outdated =>
            new Wait(Operations.Restart, $"{outdated.Length} servers are still to be restarted"),
        var step => step,
    };

    /// <summary>A sub-reconciler waits for something that no watch reports.</summary>
    public bool IsPolling { get; set; }

    /// <summary>The agents' pods depend on a change that <see cref="AgentWatches"/> cannot see, so the next reconcile lists them.</summary>
    public bool NeedsListedAgents { get; set; }

    public bool IsBusy =>
        IsPolling || ReportedStep is not Rest || State.Observed.Consensus?.Peers.All(peer => peer.IsHealthy) == false
        || (State.AgentRollout.Replace.Count > 0 && !Cluster.Spec.Paused);

    /// <summary>Sub-reconcilers that failed. The cluster is not Ready.</summary>
    public List<Problem> Failures { get; } = [];

    /// <summary>Changes of the spec that are not carried out. The cluster goes on as before, and can be Ready.</summary>
    public List<Problem> Refusals { get; init; } = [];

    /// <summary>Further Warning Events.</summary>
    public List<Problem> Warnings { get; } = [];

    public List<(string Reason, string Message)> Events { get; } = [];

    /// <summary>The error of each job that <c>consul status</c> should show as failing. Null, or no entry, is a success.</summary>
    public Dictionary<JobKind, string?> Outcomes { get; } = [];

    public StatusReports Reports { get; } = new(state.Cluster.Status);

    public Recovery? Recovery { get; set; } = Recovery.Of(state.Servers?.Spec.Template.Metadata);

    public V1Secret? AclSecret { get; set; }

    public void Block(Workloads workloads) => _blocked |= workloads;

    public bool IsBlocked(Workloads workload) => (_blocked & workload) != Workloads.None;

    public void Record(Step step) => Events.Add((step.GetType().Name, step.Reason));

    /// <summary>An admission webhook may have rewritten the image of a pod, for example to a mirror, so the template counts too.</summary>
    private bool IsOfImage(V1Pod pod) =>
        PodParts.AgentOf(pod.Spec).Image == Image
        || (State.Servers is { Status: { } status } servers && status.ObservedGeneration == servers.Generation()
            && PodParts.AgentOf(servers.Spec.Template.Spec).Image == Image
            && pod.GetLabel("controller-revision-hash") == status.UpdateRevision);
}
