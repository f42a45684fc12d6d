using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Operator.Credentials;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Observes which pods present the certificates of their Secrets. The kubelet updates their files within about a minute.</summary>
internal sealed class CertificateProbe(IConsulGateway consul, TimeProvider time)
{
    public const int ConcurrentPodsMax = 16;

    /// <summary>The certificates that all pods of a cluster had. It expires because a pod may have been unreachable.</summary>
    private readonly ExpiringCache _loaded = new(TimeSpan.FromMinutes(10), time);

    private readonly ExpiringCache _polled = new(TimeSpan.FromSeconds(5), time);

    /// <summary>By cluster: the UIDs of the pods that have presented these certificates, and so need not be asked again.</summary>
    private readonly RecentMap<string, (string Ids, HashSet<string> Pods)> _presented =
        new(TimeSpan.FromHours(1), time, StringComparer.Ordinal);

    public async Task<ObservedCredentials> ObserveAsync(ObservedCredentials seen, CancellationToken cancellationToken)
    {
        string uid = seen.State.Cluster.Metadata.Uid;
        ClusterLayout layout = seen.State.Layout;
        var mounted = new MountedCertificates(
            CertificateInUse.Of(seen.Secrets.GetValueOrDefault(layout.ServerCertificateSecretName), wish: null),
            CertificateInUse.Of(seen.Secrets.GetValueOrDefault(layout.AgentCertificateSecretName), wish: null),
            TrustRevision: null);
        if (_loaded.Has(uid, mounted.Ids))
        {
            return seen with { LoadedCertificates = mounted.Ids };
        }

        if (mounted.Servers is null || _polled.Has(uid))
        {
            return seen;
        }

        _polled.Set(uid);
        HashSet<string> known =
            _presented.TryGetValue(uid, out (string Ids, HashSet<string> Pods) last) && last.Ids == mounted.Ids ? last.Pods : [];
        V1Pod[] pods = [.. CertificateDelivery.PodsOf(seen.State)];
        ConcurrentQueue<string> presenting = new(pods.Select(static pod => pod.Uid()).Where(known.Contains));
        ConcurrentQueue<V1Pod> unloaded = [];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentPodsMax, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(pods.Where(pod => !known.Contains(pod.Uid())), options, ProbeAsync);

        _presented.Set(uid, (mounted.Ids, presenting.ToHashSet(StringComparer.Ordinal)));
        if (presenting.Count < pods.Length)
        {
            return seen with { UnloadedPods = [.. unloaded] };
        }

        _loaded.Set(uid, mounted.Ids);
        return seen with { LoadedCertificates = mounted.Ids };

        async ValueTask ProbeAsync(V1Pod pod, CancellationToken stop)
        {
            if (pod.Status?.PodIP is not { Length: > 0 } address
                || await consul.ShownCertificateAsync(address, ClusterCertificates.HttpsPort, stop) is not { } shown)
            {
                return;
            }

            if (shown == (ClusterReader.IsServer(pod) ? mounted.Servers : mounted.Agents)?.Id)
            {
                presenting.Enqueue(pod.Uid());
            }
            else
            {
                unloaded.Enqueue(pod);
            }
        }
    }
}
