using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Planning;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Turns the result of a reconcile into the status. Pure.</summary>
internal static class StatusWriter
{
    public static ConsulClusterStatus Of(ReconcileContext context)
    {
        ClusterState state = context.State;
        ConsulCluster cluster = state.Cluster;
        ConsulClusterStatus? former = cluster.Status;
        Consensus? consensus = state.Observed.Consensus;
        int ready = state.Observed.Pods.Count(pod => pod.IsReady);
        AgentHealth agents = context.Step is Hibernate
            ? new AgentHealth(IsReady: false, HibernationReconciler.Hibernated, HibernationReconciler.Message)
            : AgentHealth.Of(state);
        Summary summary = WithDeletedClaims(Summarize(context, agents, ready), context);
        Problem? outside = ProblemsOutsideConsul(context, summary).FirstOrDefault();
        string phase = summary.IsReady && outside is not null ? "Degraded" : summary.Phase;
        return new ConsulClusterStatus
        {
            ObservedGeneration = cluster.Metadata.Generation,
            Phase = cluster.Spec.Paused ? "Paused" : phase,
            Message = summary.IsReady ? outside?.Message ?? RemarkOf(context) : WithWaitingChanges(context, summary),
            Ready = $"{ready}/{context.Wanted.Replicas}",
            Replicas = state.Observed.Pods.Count,
            ReadyReplicas = ready,
            Selector = state.Layout.Selector("server"),
            Leader = consensus?.Peers.FirstOrDefault(peer => peer.IsLeader)?.Name,
            Version = state.Consul?.Version is { Length: > 0 } version ? version : former?.Version,
            Bootstrapped = !context.IsNew,
            Datacenter = context.IsNew ? null : cluster.Spec.Datacenter,
            Domain = context.IsNew ? null : cluster.Spec.Domain,
            AccessControl = context.Layout.Access != AccessStage.Off,
            AclStage = context.Layout.Access.ToString(),
            GossipStage = context.Layout.Gossip.Stage.ToString(),
            GossipKeyId = context.Reports.GossipKeyId,
            Tls = TlsOf(context),
            Federation = cluster.Spec is { Federation: null, Paused: false, Hibernated: not true }
                ? null
                : context.Reports.Federation?.Status ?? former?.Federation,
            Machines = context.Reports.Machines,
            Members = consensus?.Peers.OrderBy(peer => peer.Name, StringComparer.Ordinal).Select(MemberOf).ToList() ?? former?.Members,
            Operation = summary.Operation.Length == 0 ? null : new OperationStatus
            {
                Name = summary.Operation,
                Step = summary.Message,
                StartedAt = former?.Operation?.Name == summary.Operation ? former.Operation.StartedAt : state.Now,
            },
            UnavailableNodes = state.AgentRollout.UnavailableNodes is { Count: > 0 } nodes ? [.. nodes] : null,
            OutdatedSidecars = context.Reports.OutdatedSidecars,
            DnsInstructions = context.Reports.Forwarding?.Instructions,
            Conditions = ConditionsOf(context, summary, agents).All,
        };
    }

    /// <summary>For a cluster that could not be observed. It keeps everything that the last status recorded.</summary>
    public static ConsulClusterStatus Unobserved(ConsulCluster cluster, Problem problem, DateTime now)
    {
        ConsulClusterStatus status = KubeJson.Deserialize<ConsulClusterStatus>(KubeJson.Serialize(cluster.Status ?? new()));
        var conditions = new Conditions(status.Conditions, cluster.Metadata.Generation, now);
        conditions.Set("Ready", false, problem.Reason, problem.Message);
        conditions.Set("SpecApplied", false, problem.Reason, problem.Message);
        conditions.Set("Degraded", true, problem.Reason, problem.Message);
        status.ObservedGeneration = cluster.Metadata.Generation;
        status.Phase = "Degraded";
        status.Message = problem.Message;
        status.Conditions = conditions.All;
        return status;
    }

    /// <summary>They degrade a cluster that is otherwise well. The condition Ready stays true, because Consul itself works.</summary>
    private static IEnumerable<Problem> ProblemsOutsideConsul(ReconcileContext context, Summary summary)
    {
        // Names may fail to resolve only because Consul is not ready.
        if (summary.IsReady && context.Reports.Forwarding is { } forwarding && forwarding.IsBrokenFor(context.Cluster))
        {
            yield return new Problem(forwarding.Reason, forwarding.Summary);
        }

        if (context.Reports.FailingController is { IsNotice: false } controller)
        {
            yield return controller;
        }
    }

    /// <summary>The changes that cannot go on until something more urgent has ended.</summary>
    private static Wait[] WaitingChanges(ReconcileContext context, Summary summary) =>
        [.. context.Plan.Waiting.Where(change => change.Operation != summary.Operation)];

    private static string WithWaitingChanges(ReconcileContext context, Summary summary) => WaitingChanges(context, summary) switch
    {
        [] => summary.Message,
        [var change] => $"{summary.Message}. A change is waiting: {change.Reason}",
        var changes => $"{summary.Message}. Changes are waiting: {string.Join("; ", changes.Select(static change => change.Reason))}",
    };

    /// <summary>The reason is that of the most urgent problem, and the message has a line for each.</summary>
    private static void ReportDegraded(Conditions conditions, ReconcileContext context, Summary summary)
    {
        List<Problem> problems = [.. ProblemsOutsideConsul(context, summary)];
        if (summary.DegradedBy is { } reason)
        {
            problems.Insert(0, new Problem(reason, summary.Message));
        }

        string message = string.Join('\n', problems.Select(static problem => problem.Message).DefaultIfEmpty(summary.Message));
        conditions.Set("Degraded", problems.Count > 0, problems.FirstOrDefault()?.Reason ?? "Healthy", message);
    }

    /// <summary>What is left to do in a cluster that is Ready.</summary>
    private static string? RemarkOf(ReconcileContext context)
    {
        if ((context.Refusals.FirstOrDefault() ?? CapacityHealth.Low(context.State.Capacities)) is { } problem)
        {
            return problem.Message;
        }

        if ((AgentHealth.Unavailable(context.State) ?? context.Reports.FailingController) is { } notice)
        {
            return notice.Message;
        }

        return context.Reports.OutdatedSidecars is > 0 and var count
            ? $"{count} pods have a sidecar with another image than {context.Image}: restart them"
            : context.Outcomes.GetValueOrDefault(JobKinds.ServerSpread);
    }

    /// <summary>Data that is about to be lost comes before everything else, and hides nothing.</summary>
    private static Summary WithDeletedClaims(Summary summary, ReconcileContext context)
    {
        if (ServerHealth.DeletedClaims(context) is not { } problem)
        {
            return summary;
        }

        string phase = summary.Phase == "QuorumLost" ? summary.Phase : "Degraded";
        return new Summary(phase, problem.Reason, $"{problem.Message}. Now: {summary.Message}", summary.Operation, problem.Reason);
    }

    /// <summary>Reports the most urgent thing: a lost quorum, then a failure, then the servers, then the agents.</summary>
    private static Summary Summarize(ReconcileContext context, AgentHealth agents, int ready)
    {
        const string NotReady = "ServersNotReady";
        Step step = context.Plan.ReportedStep;
        int wanted = context.Wanted.Replicas;
        string count = $"{ready} of {wanted} servers are ready";
        string? diagnosis = PodDiagnosis.OfServers(context.State);
        string message = (step is Rest ? count : step.Reason) + (diagnosis is null ? "" : $". {diagnosis}");

        // Without its credentials, the operator cannot tell whether there is a quorum.
        if (context.LostSecret is { } lost)
        {
            return new Summary("Degraded", lost.Reason, lost.Message, DegradedBy: lost.Reason);
        }

        if (step is Stuck)
        {
            message += context.IsBlocked(Workloads.Servers) && context.Failures is [var cause, ..] ? $". First, {cause.Message}" : "";
            return new Summary(step.Operation == Operations.Connect ? "Degraded" : "QuorumLost", NotReady, message, DegradedBy: "Stuck");
        }

        if (context.Failures is [var failure, ..])
        {
            // A refused change may stand for days, and must not hide a server that fails meanwhile.
            string? other = step is RolloutFailure ? null : diagnosis ?? ServerHealth.Unhealthy(context.State)?.Message;
            string both = other is null ? failure.Message : $"{failure.Message}. Also, {other}";
            return new Summary("Degraded", failure.Reason, both, DegradedBy: failure.Reason);
        }

        if (step is Hibernate)
        {
            return HibernationReconciler.IsComplete(context.State)
                ? new Summary(HibernationReconciler.Hibernated, HibernationReconciler.Hibernated, HibernationReconciler.Message)
                : new Summary(step.Operation, HibernationReconciler.Hibernated, step.Reason, step.Operation);
        }

        if (step.Operation.Length > 0)
        {
            // A staged change also waits for the agents, and so does an only server.
            bool isStopped = AgentHealth.Stopped(context.State) is not null;
            message += (context.Step is Rest || isStopped) && !agents.IsReady ? $". {agents.Message}" : "";
            string? degradedByAgents = isStopped ? agents.Reason : null;
            return new Summary(step.Operation, NotReady, message, step.Operation, diagnosis is null ? degradedByAgents : "ServersMissing");
        }

        bool isMissing = context.State.Consul is null || ready < wanted || step is not (Rest or ForgetMember or SetMinQuorum);
        Problem? unhealthy = ServerHealth.Unhealthy(context.State);
        if ((isMissing || unhealthy is not null) && diagnosis is null && ServerHealth.UnfinishedOperation(context.State) is { } operation)
        {
            return new Summary(operation, NotReady, isMissing ? message : "a server that has just started is not healthy yet", operation);
        }

        // A full volume also makes its server unready and unhealthy, so the cause goes first.
        Problem? exhausted = CapacityHealth.Exhausted(context.State.Capacities, context.State.Now);
        if (isMissing && exhausted is null)
        {
            return new Summary("Degraded", NotReady, message, DegradedBy: "ServersMissing");
        }

        if ((exhausted ?? unhealthy) is { } problem)
        {
            return new Summary("Degraded", problem.Reason, problem.Message, DegradedBy: problem.Reason);
        }

        if (context.Plan.Servers.WithoutVote is { } newest)
        {
            return SummaryOf(newest, context.State);
        }

        return agents.IsReady ? new Summary("Ready", "ServersReady", count)
            : agents.IsUpdating ? new Summary(Operations.UpdateAgents, agents.Reason, agents.Message, Operations.UpdateAgents)
            : new Summary("Degraded", agents.Reason, agents.Message, DegradedBy: agents.Reason);
    }

    private static Summary SummaryOf(Server withoutVote, ClusterState state)
    {
        const string Reason = "ServersNotReady";
        if (withoutVote.Pod!.ReadyFor >= ServerPlan.LostAfter && withoutVote.Peer!.StableFor >= ServerPlan.LostAfter)
        {
            string message = $"{withoutVote.Name} gets no vote; check read_replica in servers.config, and consul operator autopilot state";
            return new Summary("Degraded", Reason, message, DegradedBy: "ServersMissing");
        }

        string operation = ServerHealth.UnfinishedOperation(state) ?? Operations.ScaleUp;
        return new Summary(operation, Reason, $"{withoutVote.Name} is not a voter yet", operation);
    }

    /// <summary>No feature works, and its reconciler does not run to say so.</summary>
    private static void ReportHibernation(Conditions conditions)
    {
        string[] features =
        [
            ForwardingState.Condition, MeshReport.Condition, GatewayReport.Condition, MeshCaReport.Condition, MigrationReport.Condition,
            "Federated",
        ];
        foreach (string feature in features.Where(type => conditions.All.Any(known => known.Type == type && known.Status == "True")))
        {
            conditions.Set(feature, false, HibernationReconciler.Hibernated, HibernationReconciler.Message);
        }
    }

    private static void ReportQuorum(Conditions conditions, ReconcileContext context, Summary summary)
    {
        const string Type = "QuorumHealthy";
        if (context.State.Observed.Consensus is { } consensus && consensus.Peers.Any(static peer => peer.IsLeader))
        {
            conditions.Set(Type, true, "HasLeader", ServerHealth.Tolerance(consensus));
        }
        else if (context is { LostSecret: not null } or { State.Observed.HasSignOfLeader: true } or { Step.Operation: Operations.Connect })
        {
            conditions.Set(Type, null, "CannotQuery", summary.Message);
        }
        else
        {
            conditions.Set(Type, false, "NoLeader", summary.Message);
        }
    }

    private static void ReportOverlap(Conditions conditions, Problem? overlap)
    {
        if (overlap is null)
        {
            conditions.Remove(MeshOverlap.Condition);
        }
        else
        {
            conditions.Set(MeshOverlap.Condition, true, overlap.Reason, overlap.Message);
        }
    }

    private static void ReportMigration(Conditions conditions, MigrationReport? migration)
    {
        if (migration is null)
        {
            conditions.Remove(MigrationReport.Condition);
        }
        else
        {
            conditions.Set(MigrationReport.Condition, migration.IsRelaying, migration.Reason, migration.Message);
        }
    }

    private static Conditions ConditionsOf(ReconcileContext context, Summary summary, AgentHealth agents)
    {
        ConsulCluster cluster = context.Cluster;
        bool isPaused = cluster.Spec.Paused;
        var conditions = new Conditions(cluster.Status?.Conditions, cluster.Metadata.Generation, context.State.Now);
        conditions.Set("Ready", summary.IsReady, summary.Reason, summary.Message);
        ReportQuorum(conditions, context, summary);
        conditions.Set("AgentsReady", agents.AreAllReady, agents.Reason, agents.Message);
        string operation = summary.Operation.Length == 0 && context.Plan.Waiting is [var next, ..] ? next.Operation : summary.Operation;
        bool isProgressing = operation.Length > 0;
        conditions.Set("Progressing", isProgressing, isProgressing ? operation : "Idle", WithWaitingChanges(context, summary));
        ReportDegraded(conditions, context, summary);
        conditions.Set("ReconcilePaused", isPaused, isPaused ? "Paused" : "Active", $"spec.paused is {(isPaused ? "true" : "false")}");
        ReportOverlap(conditions, context.Reports.Overlap);
        if (isPaused)
        {
            return conditions;
        }

        Problem[] problems = [.. context.Failures, .. context.Refusals];
        string messages = string.Join('\n', problems.Select(problem => problem.Message).DefaultIfEmpty("nothing failed or was refused"));
        conditions.Set("SpecApplied", problems.Length == 0, problems.FirstOrDefault()?.Reason ?? "Applied", messages);
        if (context.Step is Hibernate)
        {
            ReportHibernation(conditions);
            return conditions;
        }

        ReportMigration(conditions, context.Reports.Migration);
        if (context.Reports.Forwarding is { } forwarding)
        {
            bool? resolves = forwarding.IsUnknown ? null : forwarding.IsTrue;
            conditions.Set(ForwardingState.Condition, resolves, forwarding.Reason, forwarding.Message);
        }
        else if (cluster.Spec.Dns is { Enabled: false } or { Forwarding: "off" } && conditions.All.Any(it => it.Type == "DnsForwarding"))
        {
            conditions.Set(ForwardingState.Condition, false, "Off", "DNS forwarding is turned off");
        }

        if (context.Reports.Mesh is { } mesh)
        {
            conditions.Set(MeshReport.Condition, mesh.IsReady, mesh.Reason, mesh.Message);
        }

        if (context.Reports.Gateways is { } gateways)
        {
            conditions.Set(GatewayReport.Condition, gateways.IsReady, gateways.Reason, gateways.Message);
        }

        if (context.Reports.MeshCa is { } ca)
        {
            conditions.Set(MeshCaReport.Condition, ca.IsReady, ca.Reason, ca.Message);
        }

        if (context.Reports.Federation?.Report is { } federation)
        {
            conditions.Set("Federated", federation.IsTrue, federation.Reason, federation.Message);
        }
        else if (cluster.Spec.Federation is null && cluster.Status?.Federation is not null)
        {
            conditions.Set("Federated", false, "Off", "spec.federation is left out");
        }

        return conditions;
    }

    /// <summary>Nothing for a cluster that never had TLS. Expiry dates that were not read this time are kept.</summary>
    private static TlsStatus? TlsOf(ReconcileContext context)
    {
        TlsStatus? former = context.Cluster.Status?.Tls;
        return context.Layout.Tls == TlsStage.Off && former is null ? null : new TlsStatus
        {
            Stage = context.Layout.Tls.ToString(),
            CertificatesExpire = context.Reports.Expiry?.Certificates ?? former?.CertificatesExpire,
            AuthorityExpires = context.Reports.Expiry?.Ca ?? former?.AuthorityExpires,
        };
    }

    private static MemberStatus MemberOf(Peer peer) => new()
    {
        Name = peer.Name,
        Id = peer.Id,
        Role = peer.IsLeader ? "leader" : peer.IsVoter ? "voter" : "non-voter",
        Healthy = peer.IsHealthy,
    };

    /// <param name="Reason">The reason of the condition Ready.</param>
    /// <param name="DegradedBy">The reason of the condition Degraded. Null: it is false.</param>
    private sealed record Summary(string Phase, string Reason, string Message, string Operation = "", string? DegradedBy = null)
    {
        public bool IsReady => Phase == "Ready";
    }
}
