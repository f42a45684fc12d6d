using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>The state of one reconcile, which each sub-reconciler passes to the next and finally to the status.</summary>
internal sealed class ReconcileContext
{
    private Workloads _blocked;

    public ReconcileContext(ClusterState state, string image)
    {
        State = state;
        Image = image;
        Layout = state.Layout;
        Reports = new StatusReports(state.Cluster.Status);
        Wanted = PlanInputs.WantedOf(state.Cluster);
        ObservedStages stages = PlanInputs.StagesOf(state);
        Plan = Cluster.Spec.Paused ? ClusterPlan.Unchanged(state.Observed, stages.Present) : ClusterPlan.Of(Wanted, state.Observed, stages);
    }

    public ClusterState State { get; private set; }

    public ConsulCluster Cluster => State.Cluster;

    public string Image { get; }

    /// <summary>The names of the servers whose release shows what <see cref="Image"/> can do.</summary>
    public IEnumerable<string> ReadyServersOfImage =>
        State.ServerPods.Where(pod => ClusterReader.IsReady(pod) && IsOfImage(pod)).Select(pod => pod.Name());

    /// <summary>What objects are rendered from. It starts as observed, and sub-reconcilers advance its stages.</summary>
    public ClusterLayout Layout { get; set; }

    /// <summary>No leader was ever elected, so settings need no staging.</summary>
    public bool IsNew => !State.Observed.IsBootstrapped;

    /// <summary>For a failed security setting: a running cluster keeps its stage, and a new one must not start without it.</summary>
    public Workloads AllIfNew => IsNew ? Workloads.All : Workloads.None;

    public Wanted Wanted { get; }

    /// <summary>Its decisions never change during the reconcile. Only <see cref="WaitFor"/> adds to it.</summary>
    public ClusterPlan Plan { get; private set; }

    /// <summary>The one change to the servers in this reconcile.</summary>
    public Step Step => Plan.Step;

    /// <summary>The plan was made without knowledge of something that has happened since, so no server stops in this reconcile.</summary>
    public bool IsPlanStale { get; private set; }

    /// <summary>A sub-reconciler waits for something that no watch reports.</summary>
    public bool IsPolling { get; set; }

    /// <summary>The agents' pods depend on a change that <see cref="AgentWatches"/> cannot see, so the next reconcile lists them.</summary>
    public bool NeedsListedAgents { get; set; }

    public bool IsBusy =>
        IsPolling || Step is not (Rest or Hibernate) || Plan.Waiting.Count > 0
        || State.Observed.Consensus?.Peers.All(peer => peer.IsHealthy) == false
        || Plan.Servers.WithoutVote?.Pod!.ReadyFor < ServerPlan.LostAfter
        || (State.AgentRollout.Replace.Count > 0 && !Cluster.Spec.Paused);

    /// <summary>The workloads that have been written from the spec.</summary>
    public Workloads Written { get; set; }

    /// <summary>Sub-reconcilers that failed. The cluster is not Ready.</summary>
    public List<Problem> Failures { get; } = [];

    public Problem? LostSecret => Failures.Find(static failure => failure.Reason == Secrets.LostReason);

    /// <summary>Changes of the spec that are not carried out. The cluster goes on as before, and can be Ready.</summary>
    public List<Problem> Refusals { get; init; } = [];

    /// <summary>Further Warning Events.</summary>
    public List<Problem> Warnings { get; } = [];

    public List<(string Reason, string Message)> Events { get; } = [];

    /// <summary>The error of each job that <c>consul status</c> should show as failing. Null, or no entry, is a success.</summary>
    public Dictionary<JobKind, string?> Outcomes { get; } = [];

    public StatusReports Reports { get; }

    /// <param name="name">See <see cref="ISubReconciler.Name"/>.</param>
    public void Fail(string name, Exception failure, Workloads blocked)
    {
        Block(blocked);
        IEnumerable<Exception> causes = failure is AggregateException several ? several.InnerExceptions : [failure];
        Failures.AddRange(causes.Select(cause => Problem.Of(name, cause)));
        IsPolling |= failure is KubeApiException { IsConflict: true };
    }

    public void Block(Workloads workloads) => _blocked |= workloads;

    public bool IsBlocked(Workloads workload) => (_blocked & workload) != Workloads.None;

    public void WaitFor(Wait change) => Plan = Plan.WaitingFor(change);

    public void MarkPlanStale() => IsPlanStale = true;

    /// <summary>No server stops until the StatefulSet's controller has seen what was written, because it makes the next pod.</summary>
    public void NoteServersWritten(V1StatefulSet? written)
    {
        if (State.Servers is not { } before || written is null)
        {
            return;
        }

        var workload = new ServerWorkload(State);
        if (before.Status?.ObservedGeneration != written.Generation() || workload.HashOf(written) != workload.Hash)
        {
            WaitFor(new Wait(Operations.Restart, "the servers' StatefulSet has changed"));
            MarkPlanStale();
        }
    }

    /// <summary>The status must describe the DaemonSet that was just written.</summary>
    public void NoteAgentsWritten(V1DaemonSet? written)
    {
        var workload = new AgentWorkload(State);
        if (written?.Generation() == State.Agents?.Generation() && (written is null || workload.HashOf(written) == workload.Hash))
        {
            return;
        }

        var stored = StoredRollout.Of(written?.Metadata);
        AgentRollout agents = State.AgentRollout.BeforeNewTemplate() with { Progress = stored?.Progress };
        State = State.With(agents) with { Agents = written, StoredAgentRollout = stored };
        MarkPlanStale();
    }

    public void Record(Step step) => Events.Add((step.GetType().Name, step.Reason));

    /// <summary>An admission webhook may have rewritten the image of a pod, for example to a mirror, so the template counts too.</summary>
    private bool IsOfImage(V1Pod pod) =>
        PodParts.AgentOf(pod.Spec).Image == Image
        || (State.Servers is { Status: { } status } servers && status.ObservedGeneration == servers.Generation()
            && PodParts.AgentOf(servers.Spec.Template.Spec).Image == Image
            && pod.GetLabel("controller-revision-hash") == status.UpdateRevision);
}
