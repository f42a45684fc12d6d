using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests;

public sealed class AgentObservationTests
{
    private const string Ready = "phase: Running, conditions: [{type: Ready, status: 'True'}]";
    private const string Lost = "phase: Running, conditions: [{type: Ready, status: 'False'}, {type: ContainersReady, status: 'True'}]";
    private const string Full = "phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]";
    private const string Creating = "phase: Pending, containerStatuses: [{state: {waiting: {reason: ContainerCreating}}}]";
    private const string Crashing = "phase: Running, containerStatuses: [{name: consul, state: {waiting: {reason: CrashLoopBackOff}}}]";

    private static readonly DateTime _start = DateTime.UnixEpoch;

    [Theory]
    [InlineData(Ready, 500, AgentTrouble.None)]
    [InlineData(Lost, 0, AgentTrouble.NodeLost)]
    [InlineData("phase: Pending", 14, AgentTrouble.None)]
    [InlineData("phase: Pending", 15, AgentTrouble.NodeLost)]
    [InlineData(Full, 14, AgentTrouble.None)]
    [InlineData(Full, 15, AgentTrouble.NoRoom)]
    [InlineData("phase: Failed, reason: Evicted", 0, AgentTrouble.NoRoom)]
    [InlineData(Creating, 119, AgentTrouble.None)]
    [InlineData(Creating, 120, AgentTrouble.NeverReady)]
    [InlineData(Crashing, 0, AgentTrouble.Fails)]
    [InlineData("containerStatuses: [{state: {terminated: {reason: Unknown, exitCode: 255}}}]", 0, AgentTrouble.None)]
    public void The_status_of_a_pod_names_its_trouble(string status, int seconds, AgentTrouble expected) =>
        Assert.Equal(expected, PodTrouble.Of(PodOf("a", status), _start.AddSeconds(seconds)));

    [Theory]
    [InlineData("consul", "exitCode: 0, reason: Completed", 10, true)]
    [InlineData("registrator", "exitCode: 137, reason: OOMKilled", 10, true)]
    [InlineData("consul", "exitCode: 255, reason: Unknown", 10, false)]
    [InlineData("consul", "exitCode: 0, reason: Completed", 50, false)]
    public void Any_restart_is_a_crash_unless_the_node_has_caused_it(string container, string end, int sandboxSecond, bool isCrash)
    {
        string sandbox = $"{{type: PodReadyToStartContainers, status: 'True', lastTransitionTime: '1970-01-01T00:00:{sandboxSecond}Z'}}";
        string restarted = $"{{name: {container}, lastState: {{terminated: {{{end}, finishedAt: '1970-01-01T00:00:30Z'}} }} }}";
        V1Pod pod = PodOf("a", $"conditions: [{{type: Ready, status: 'True'}}, {sandbox}], containerStatuses: [{restarted}]");

        Assert.Equal(isCrash, PodTrouble.CrashedContainerOf(pod) is not null);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, true)]
    public void A_restart_stays_a_crash_when_the_kubelet_has_forgotten_its_cause(int restarts, bool isCrash)
    {
        V1Pod pod = PodOf("a", $"containerStatuses: [{{name: consul, restartCount: {restarts}, lastState: {{}} }}]");

        Assert.Equal(isCrash, PodTrouble.CrashedContainerOf(pod) is not null);
    }

    [Theory]
    [InlineData("spec: {}", false)]
    [InlineData("spec: {unschedulable: true}", true)]
    [InlineData("spec: {taints: [{key: ToBeDeletedByClusterAutoscaler, effect: NoSchedule}]}", true)]
    [InlineData("spec: {taints: [{key: gpu, effect: NoSchedule}]}", false)]
    [InlineData("metadata: {deletionTimestamp: '1970-01-01T00:00:30Z'}", true)]
    public void A_node_is_leaving_if_it_is_cordoned_or_marked_for_deletion(string node, bool isLeaving) =>
        Assert.Equal(isLeaving, LeavingNodeReconciler.IsLeaving(Yaml.To<V1Node>(node)));

    [Theory]
    [InlineData("abc", "", "a", true)]
    [InlineData("abcd", "", "ab", true)]
    [InlineData("a", "", "a", false)]
    [InlineData("abc", "", "abc", false)]
    [InlineData("abc", "", "ab", false)]
    [InlineData("ab", "c", "a", false)]
    [InlineData("abcde", "", "abc", false)]
    public void Agents_leave_the_Services_only_if_half_and_at_least_two_stay(string ready, string lost, string leaving, bool leave)
    {
        IEnumerable<V1Pod> agents = ready.Select(node => PodOf($"{node}", Ready)).Concat(lost.Select(node => PodOf($"{node}", Lost)));

        Assert.Equal(leave, LeavingNodeReconciler.CanSpare(leaving.Select(node => $"{node}").ToHashSet(), agents));
    }

    [Theory]
    [InlineData(null, AgentTrouble.NodeLost)]
    [InlineData("example.com/hold", AgentTrouble.None)]
    public void A_pod_that_does_not_terminate_has_lost_its_node_unless_a_finalizer_holds_it(string? finalizer, AgentTrouble expected)
    {
        V1Pod pod = PodOf("a", Ready);
        pod.Metadata.DeletionTimestamp = _start;
        pod.Metadata.Finalizers = finalizer is null ? null : [finalizer];
        Assert.Equal(expected, PodTrouble.Of(pod, _start.AddSeconds(15)));
    }

    [Theory]
    [InlineData(0, "x1 x1", "ab")]
    [InlineData(1, "x1 y3", "a")]
    [InlineData(2, "x1 y2 x3", "b")]
    [InlineData(2, "x1 y2 x1", "b")]
    public void Outdated_pods_are_found_also_after_a_change_was_set_back(int updated, string revisions, string expected)
    {
        V1Pod[] pods = [.. revisions.Split(' ').Select((revision, index) => PodOf($"{(char)('a' + index)}", Ready, revision))];
        ClusterState state = StateOf(updated, pods);
        IEnumerable<AgentPod> outdated = AgentObservation.Of(state.Agents!, state).Pods.Where(pod => pod.IsOutdated);
        Assert.Equal(expected, string.Concat(outdated.Select(pod => pod.Node)));
    }

    [Fact]
    public void A_working_agent_is_outdated_if_the_one_pod_that_is_up_to_date_may_be_on_a_lost_node()
    {
        ClusterState state = StateOf(1, PodOf("a", Ready, "y2"), PodOf("b", Lost, "x1"));

        Assert.False(AgentHealth.Of(state).IsReady);
        Assert.Equal(1, state.AgentRollout.Outdated);
    }

    [Theory]
    [InlineData("containers: [{resources: {requests: {memory: 1Gi}}}]", false)]
    [InlineData("containers: [{resources: {requests: {memory: 2Gi}}}]", true)]
    [InlineData("containers: [{resources: {limits: {memory: 2Gi}}}]", true)]
    [InlineData("containers: [{resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}}]", false)]
    [InlineData("containers: [{ports: [{containerPort: 8500}]}]", false)]
    [InlineData("containers: [{ports: [{containerPort: 8500, hostPort: 8500}]}]", true)]
    [InlineData("containers: [{ports: [{containerPort: 8301, hostPort: 8301, protocol: TCP}]}]", false)]
    [InlineData("containers: [{ports: [{containerPort: 8301, hostPort: 8301, protocol: UDP}]}]", true)]
    [InlineData("{hostNetwork: true, containers: [{ports: [{containerPort: 8500}]}]}", true)]
    public void A_template_needs_more_of_a_node_if_it_has_a_larger_request_or_another_port(string pod, bool needsMore)
    {
        const string Former = "containers: [{resources: {requests: {memory: 1Gi}}, ports: [{containerPort: 8301, hostPort: 8301}]}]";

        Assert.Equal(needsMore, NodeRequests.Exceed(Yaml.To<V1PodSpec>(pod), Yaml.To<V1PodSpec>(Former)));
    }

    [Theory]
    [InlineData("{}", 1)]
    [InlineData("{type: OnDelete}", 0)]
    [InlineData("{rollingUpdate: {maxUnavailable: 5}}", 5)]
    [InlineData("{rollingUpdate: {maxUnavailable: 10%}}", 3)]
    public void The_pace_is_that_of_the_DaemonSet(string strategy, int expected) => Assert.Equal(
        expected,
        AgentObservation.MaxUnavailableOf(
            Yaml.To<V1DaemonSet>($"{{spec: {{updateStrategy: {strategy}}}, status: {{desiredNumberScheduled: 21}}}}")));

    [Theory]
    [InlineData(Lost, "the node c of agent-c does not respond")]
    [InlineData(Full, "agent-c is Pending")]
    [InlineData(Crashing, "agent-c crashes")]
    public void An_unavailable_node_is_named_and_the_cluster_can_be_Ready(string status, string cause)
    {
        var health = AgentHealth.Of(StateOf(3, PodOf("a", Ready), PodOf("b", Ready), PodOf("c", status)));

        Assert.Equal((true, false, "NodesUnavailable"), (health.IsReady, health.AreAllReady, health.Reason));
        Assert.Contains($"no agent is ready on c, so changes are not in effect there: {cause}", health.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Agents_that_crash_on_most_nodes_are_a_failure_of_the_cluster() => Assert.Equal(
        "AgentsNotReady", AgentHealth.Of(StateOf(3, PodOf("a", Ready), PodOf("b", Crashing), PodOf("c", Crashing))).Reason);

    [Fact]
    public void A_stopped_rollout_says_how_many_agents_lack_the_change()
    {
        ClusterState state = StateOf(1, PodOf("a", Ready, "x1"), PodOf("b", Ready, "x1"), PodOf("c", Crashing));

        Assert.False(AgentHealth.Of(state).IsReady);
        Assert.StartsWith(
            "2 agents are not updated, because the new agent on c", AgentHealth.Stopped(state)?.Message, StringComparison.Ordinal);
    }

    /// <summary>The template has the generation 3.</summary>
    private static ClusterState StateOf(int updated, params V1Pod[] pods)
    {
        V1DaemonSet agents = Yaml.To<V1DaemonSet>($$"""
            metadata: {generation: 7, annotations: {deprecated.daemonset.template.generation: "3"} }
            spec: {}
            status: {observedGeneration: 7, desiredNumberScheduled: {{pods.Length}}, updatedNumberScheduled: {{updated}} }
            """);
        var state = new ClusterState
        {
            Layout = new ClusterLayout(new ConsulCluster { Metadata = new V1ObjectMeta { Name = "consul" } }, "consul"),
            Now = _start.AddMinutes(1),
            Agents = agents,
            AgentPods = pods,
        };
        return state.With(RolloutPlan.Next(1, AgentObservation.Of(agents, state)));
    }

    /// <param name="revision">The template's hash and generation, as one character each.</param>
    private static V1Pod PodOf(string node, string status, string revision = "y3") => Yaml.To<V1Pod>($$"""
        metadata:
          name: agent-{{node}}
          creationTimestamp: "1970-01-01T00:00:00Z"
          labels: {controller-revision-hash: "{{revision[0]}}", pod-template-generation: "{{revision[1]}}"}
        spec:
          nodeName: "{{(status == Full ? "" : node)}}"
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [{{node}}]}]}]
        status: { {{status}} }
        """);
}
