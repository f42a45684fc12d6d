using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator;

/// <summary>Reads the pods of the nodes that have no agent, at a cost that follows their number. One task at a time may use it.</summary>
/// <remarks>
/// It counts the nodes, and lists them only if there are more than it knows. A watch would receive the reports of every kubelet. A deleted
/// node whose agent's pod still exists can hide a new node, until Kubernetes deletes that pod.
/// </remarks>
internal sealed class AgentlessNodes(KubeApi api, Platform platform)
{
    private const string Unfinished = "status.phase!=Succeeded,status.phase!=Failed";

    /// <summary>Lets the API server use its cache, which has an index by node. Otherwise it may read all pods from etcd.</summary>
    private const string AnyVersion = "0";

    /// <summary>For the rate limit, the requests for one node count as this many objects.</summary>
    private const int ObjectsPerNode = 10;

    /// <summary>The API server leaves out the pods of this many served nodes. More would make the URL too long for some proxies.</summary>
    private const int ExcludedNodesMax = 64;

    /// <summary>Those of the last scan.</summary>
    private List<string> _agentless = [];

    /// <param name="served">The nodes that have an agent.</param>
    /// <param name="visit">Without the permission to list nodes, it also gets pods of served nodes.</param>
    /// <returns>How long to pause before the next scan.</returns>
    public async Task<TimeSpan> ScanPodsAsync(IReadOnlySet<string> served, Action<V1Pod> visit, CancellationToken cancellationToken)
    {
        if (platform.Namespaces is { Count: > 0 } || await TryFindAsync(served, cancellationToken) is not { } objects)
        {
            IEnumerable<string> excluded =
                served.Order(StringComparer.Ordinal).Take(ExcludedNodesMax).Select(static node => ",spec.nodeName!=" + node);
            var selection = new Selection(Fields: $"{Unfinished},spec.nodeName!={string.Concat(excluded)}");
            return await api.ScanPodsAsync(platform, selection, visit, cancellationToken);
        }

        foreach (string node in _agentless)
        {
            var selection = new Selection(Fields: $"{Unfinished},spec.nodeName={node}");
            await api.ListNotOlderThanAsync(KubeResources.Pods, inNamespace: null, selection, AnyVersion, Visit, cancellationToken);
        }

        return WatchedObjects.PauseAfter(objects + (_agentless.Count * ObjectsPerNode));

        V1Pod? Visit(V1Pod pod)
        {
            objects++;
            visit(pod);
            return null;
        }
    }

    /// <returns>How many nodes it has listed; null if it may not list them.</returns>
    private async Task<int?> TryFindAsync(IReadOnlySet<string> served, CancellationToken cancellationToken)
    {
        long? count;
        try
        {
            count = await api.CountAsync(KubeResources.Nodes, cancellationToken);
        }
        catch (KubeApiException refused) when (refused.IsForbidden)
        {
            // Charts before 2.3 do not grant that.
            return null;
        }

        List<string> remaining = [];
        foreach (string node in _agentless.Where(node => !served.Contains(node)))
        {
            if (await api.GetAsync(KubeResources.Nodes, inNamespace: null, node, cancellationToken) is not null)
            {
                remaining.Add(node);
            }
        }

        _agentless = remaining;
        if (count <= served.Count + remaining.Count)
        {
            return 0;
        }

        List<V1Node> nodes = await api.ListWatchedAsync(KubeResources.Nodes, platform, Selection.All, cancellationToken, OnlyName);
        _agentless = [.. nodes.Select(static node => node.Name()).Where(node => !served.Contains(node))];
        return nodes.Count;

        static V1Node OnlyName(V1Node node) => new() { Metadata = new() { Name = node.Name() } };
    }
}
