using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.Objects;
using K8sConsul.Registrator.Pods;

namespace K8sConsul.Operator;

/// <summary>Warns the pods that ask for registration on a node without a registrator.</summary>
/// <remarks>It lists pods and keeps none, because a watch of all pods would cost memory and CPU in proportion to the cluster.</remarks>
/// <param name="clusters">Those of this installation. Unless one has registrators, nobody has promised to register a pod.</param>
/// <param name="warn">Is told of each warning at every pass.</param>
internal sealed partial class AgentlessPodWatcher(
    KubeApi api,
    Platform platform,
    Func<IEnumerable<ConsulCluster>> clusters,
    Action<V1Pod, PodWarning> warn,
    TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(1);

    /// <summary>Longer than a DaemonSet needs to make the pod of a new node, or to replace a pod.</summary>
    private static readonly TimeSpan _confirmation = TimeSpan.FromSeconds(15);

    /// <summary>How long a new agent's pod may pull its image. On a virtual node it stays pending.</summary>
    private static readonly TimeSpan _startMax = TimeSpan.FromMinutes(5);

    private readonly AgentlessNodes _nodes = new(api, platform);
    private readonly ILogger _logger = logger;
    private readonly ItemGuard _pods = new(logger, "Pod");

    /// <summary>The nodes that had pods and no registrator at the last pass.</summary>
    private HashSet<string> _unserved = new(StringComparer.Ordinal);

    /// <summary>Returns the agents' pods of each cluster that has a watch. Until one has, it is not known which nodes are served.</summary>
    public required Func<IEnumerable<IEnumerable<V1Pod>>> AgentPods { get; init; }

    /// <summary>Returns null if the namespace is not known. Its default annotations then do not count.</summary>
    public Func<string, V1Namespace?> NamespaceOf { get; init; } = static _ => null;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A new leader first lists what its reconciles need, and one that crashes soon does not repeat a scan at each start.
        await Task.Delay(_interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!cancellationToken.IsCancellationRequested)
        {
            TimeSpan pause = _interval;
            try
            {
                pause = await CheckAsync(cancellationToken);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailure(failure.Message);
            }

            await Task.Delay(pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>The pause before the next pass.</returns>
    public async Task<TimeSpan> CheckAsync(CancellationToken cancellationToken)
    {
        ConsulCluster[] live = [.. clusters().Where(HasRegistrators)];
        IEnumerable<V1Pod>[] watches = [.. AgentPods()];
        if (live.Length == 0 || watches.Length == 0)
        {
            _unserved.Clear();
            return _confirmation;
        }

        var served = watches.SelectMany(static pods => pods).Where(IsServing).Select(NodeOf).ToHashSet(StringComparer.Ordinal);
        HashSet<string> unserved = new(StringComparer.Ordinal);
        HashSet<string> servedByOthers = new(StringComparer.Ordinal);
        bool readsEnvironment = live.Any(ReadsEnvironment);
        TimeSpan pause = await _nodes.ScanPodsAsync(served, Check, cancellationToken);
        unserved.ExceptWith(servedByOthers);

        bool hasNew = !unserved.IsSubsetOf(_unserved);
        _unserved = unserved;
        return (hasNew ? _confirmation : _interval) + pause;

        void Check(V1Pod pod)
        {
            if (NodeOf(pod) is not { Length: > 0 } node || served.Contains(node))
            {
                return;
            }

            // The watches lack the agents of other installations.
            if (IsServing(pod))
            {
                servedByOthers.Add(node);
            }
            else if (pod.Metadata.DeletionTimestamp is null)
            {
                unserved.Add(node);
                if (_unserved.Contains(node))
                {
                    _pods.Try(ObjectKey.Of(pod).ToString(), () => Warn(pod, readsEnvironment));
                }
            }
        }
    }

    private static string NodeOf(V1Pod pod) => pod.Spec.NodeName;

    /// <summary>Where they are turned off, a registrator of the user's own may serve the pods.</summary>
    private static bool HasRegistrators(ConsulCluster cluster) =>
        cluster is { Metadata.DeletionTimestamp: null, Spec: { Agents.Enabled: true, Registrator.Enabled: true } };

    private static bool ReadsEnvironment(ConsulCluster cluster) =>
        cluster.Spec?.Registrator?.Args?.Any(static argument => argument.TrimStart('-') is "read-env" or "read-env=true") == true;

    private bool IsServing(V1Pod pod)
    {
        bool isAgent = pod.GetLabel(ClusterLayout.ClusterLabel) is not null && pod.GetLabel(ClusterLayout.ComponentLabel) == "client";
        bool isStarting = time.GetUtcNow().UtcDateTime - pod.Metadata.CreationTimestamp < _startMax;
        return isAgent
            && !string.IsNullOrEmpty(NodeOf(pod))
            && pod.Spec.Containers.Any(static container => container.Name == "registrator")
            && (pod.Status?.Phase == "Running" || (isStarting && pod.Status?.Phase is null or "Pending"));
    }

    private void Warn(V1Pod pod, bool readsEnvironment)
    {
        Dictionary<string, string> defaults = NamespaceOf(pod.Namespace())?.Annotations()?.ToDictionary(StringComparer.Ordinal) ?? [];
        foreach (PodWarning warning in AgentlessPod.WarningsOf(pod, defaults, readsEnvironment))
        {
            warn(pod, warning);
        }
    }

    [LoggerMessage(107, LogLevel.Warning, "cannot look for pods on nodes without an agent: {Reason}")]
    private partial void LogFailure(string reason);
}
