using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Registrator.Pods;

namespace K8sConsul.Operator;

/// <summary>Warns the pods that ask for registration on a node without a registrator.</summary>
/// <remarks>
/// It lists pods and keeps none, because a watch of all pods would cost memory and CPU in proportion to the cluster. The agents' pods say
/// which nodes are served, so it needs no permission for nodes.
/// </remarks>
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
    private const string Unfinished = "spec.nodeName!=,status.phase!=Succeeded,status.phase!=Failed";

    /// <summary>The API server leaves out the pods of this many served nodes. More would make the URL too long for some proxies.</summary>
    private const int ExcludedNodesMax = 64;

    private static readonly Selection _agents = new($"{ClusterLayout.ClusterLabel},{ClusterLayout.ComponentLabel}=client", Unfinished);
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(1);

    /// <summary>Longer than a DaemonSet needs to make the pod of a new node, or to replace a pod.</summary>
    private static readonly TimeSpan _confirmation = TimeSpan.FromSeconds(15);

    /// <summary>How long a new agent's pod may pull its image. On a virtual node it stays pending.</summary>
    private static readonly TimeSpan _startMax = TimeSpan.FromMinutes(5);

    /// <summary>The nodes that had pods and no registrator at the last pass.</summary>
    private HashSet<string> _unserved = new(StringComparer.Ordinal);

    /// <summary>Returns null if the namespace is not known. Its default annotations then do not count.</summary>
    public Func<string, V1Namespace?> NamespaceOf { get; init; } = static _ => null;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A new leader first lists what its reconciles need, and one that crashes soon does not list all pods at each start.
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
        if (live.Length == 0)
        {
            _unserved.Clear();
            return _confirmation;
        }

        HashSet<string> served = new(StringComparer.Ordinal);
        TimeSpan pause = await api.ScanPodsAsync(platform, _agents, pod => AddIfServing(pod, served), cancellationToken);

        HashSet<string> unserved = new(StringComparer.Ordinal);
        bool readsEnvironment = live.Any(ReadsEnvironment);
        IEnumerable<string> excluded =
            served.Order(StringComparer.Ordinal).Take(ExcludedNodesMax).Select(node => ",spec.nodeName!=" + node);
        pause += await api.ScanPodsAsync(platform, new Selection(Fields: Unfinished + string.Concat(excluded)), Check, cancellationToken);

        bool hasNew = !unserved.IsSubsetOf(_unserved);
        _unserved = unserved;
        return (hasNew ? _confirmation : _interval) + pause;

        void Check(V1Pod pod)
        {
            if (pod.Spec.NodeName is not { Length: > 0 } node || served.Contains(node) || pod.Metadata.DeletionTimestamp is not null)
            {
                return;
            }

            unserved.Add(node);
            if (_unserved.Contains(node))
            {
                Warn(pod, readsEnvironment);
            }
        }
    }

    /// <summary>Where they are turned off, a registrator of the user's own may serve the pods.</summary>
    private static bool HasRegistrators(ConsulCluster cluster) =>
        cluster is { Metadata.DeletionTimestamp: null, Spec: { Agents.Enabled: true, Registrator.Enabled: true } };

    private static bool ReadsEnvironment(ConsulCluster cluster) =>
        cluster.Spec?.Registrator?.Args?.Any(static argument => argument.TrimStart('-') is "read-env" or "read-env=true") == true;

    private void AddIfServing(V1Pod pod, HashSet<string> served)
    {
        bool isStarting = time.GetUtcNow().UtcDateTime - pod.Metadata.CreationTimestamp < _startMax;
        if (pod.Spec.Containers.Any(static container => container.Name == "registrator") && (pod.Status?.Phase == "Running" || isStarting))
        {
            served.Add(pod.Spec.NodeName);
        }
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
