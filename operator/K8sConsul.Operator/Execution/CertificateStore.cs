using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Execution;

/// <summary>The contents of the two Secrets that pods mount. Null: that Secret is missing or unreadable.</summary>
internal sealed record MountedCertificates(CertificateInUse? Servers, CertificateInUse? Agents, string? TrustRevision)
{
    public string Ids => $"{Servers?.Id} {Agents?.Id}";
}

/// <param name="Bundle">The CAs to trust, in PEM.</param>
/// <param name="Agents">Null: the cluster has no agents that need a certificate.</param>
internal sealed record CertificateSet(string Bundle, IssuedCertificate Servers, IssuedCertificate? Agents)
{
    public bool IsTrustedBy(string bundle, DateTime now) =>
        CertificateCheck.ErrorOf(Servers, bundle, now) is null && (Agents is null || CertificateCheck.ErrorOf(Agents, bundle, now) is null);
}

/// <summary>Delivers certificates to pods, whoever issued them. No pod gets one that another pod does not trust yet.</summary>
internal sealed class CertificateStore(KubeApi api, IConsulGateway consul, TimeProvider time)
{
    private const int CertificateDays = 365;
    private const int ConcurrentPodsMax = 16;

    /// <summary>Clocks of nodes differ, so certificates are valid from this much earlier.</summary>
    public static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);

    /// <summary>The certificates that all pods of a cluster had. It expires because a pod may have been unreachable.</summary>
    private readonly ExpiringCache _loaded = new(TimeSpan.FromMinutes(10), time);

    private readonly ExpiringCache _polled = new(TimeSpan.FromSeconds(5), time);

    /// <summary>By cluster: the UIDs of the pods that have presented these certificates, and so need not be asked again.</summary>
    private readonly RecentMap<string, (string Ids, HashSet<string> Pods)> _presented =
        new(TimeSpan.FromHours(1), time, StringComparer.Ordinal);

    public static IssuedCertificate Issue(ClusterState state, string caCertificate, string caKey, bool isServer)
    {
        using CertificateAuthority? ca = CertificateAuthority.TryOpen(caCertificate, caKey, out string error);
        CertificateWish wish = ClusterCertificates.Wish(state.Layout, isServer, CertificateDays);

        // A CA that the user has just created cannot issue a backdated certificate.
        return ca?.TryIssue(wish, new(state.Now - ClockSkew), out error)
            ?? ca?.TryIssue(wish, new(state.Now), out error)
            ?? throw new ReconcileException("InvalidCertificate", "the CA cannot issue a certificate: " + error);
    }

    public async Task<MountedCertificates> ReadAsync(ClusterLayout layout, CancellationToken cancellation)
    {
        V1Secret? servers = await api.GetSecretAsync(layout, layout.ServerCertificateSecretName, cancellation);
        V1Secret? agents = await api.GetSecretAsync(layout, layout.AgentCertificateSecretName, cancellation);
        if (new[] { servers, agents }.OfType<V1Secret>().FirstOrDefault(it => !Ownership.IsOwned(it, layout.Name, "tls")) is { } foreign)
        {
            throw Ownership.Conflict(foreign, layout.Name);
        }

        return new MountedCertificates(
            CertificateInUse.Of(servers, ClusterCertificates.Wish(layout, isServer: true, CertificateDays)),
            CertificateInUse.Of(agents, ClusterCertificates.Wish(layout, isServer: false, CertificateDays)),
            servers?.Metadata.Annotation(ClusterCertificates.TrustAnnotation));
    }

    /// <returns>False: pods first have to restart to trust the issuer. Call again later.</returns>
    public async Task<bool> InstallAsync(
        ClusterState state, MountedCertificates mounted, CertificateSet next, CancellationToken cancellation)
    {
        if (mounted.Servers is { } servers && PodsOf(state).Any())
        {
            string both = CertificateCheck.Bundle(servers.TrustedCas, next.Bundle);
            if (!CertificateCheck.Includes(servers.TrustedCas, next.Bundle) && !next.IsTrustedBy(servers.TrustedCas, state.Now))
            {
                await ChangeTrustAsync(state, new CertificateSet(both, servers.Pair, mounted.Agents?.Pair ?? next.Agents), cancellation);
                return false;
            }

            if (PodsOf(state).Any(pod => pod.Metadata.Annotation(ClusterCertificates.TrustAnnotation) != mounted.TrustRevision))
            {
                return false;
            }

            // The present certificates stay in use until every pod has reloaded.
            if (!new CertificateSet(both, servers.Pair, mounted.Agents?.Pair).IsTrustedBy(next.Bundle, state.Now))
            {
                next = next with { Bundle = both };
            }
        }

        // An agent that has missed the change of a CA could not be told to reload afterwards. It returns as a new pod.
        if (mounted.Servers is { } former && !CertificateCheck.Includes(next.Bundle, former.TrustedCas))
        {
            await api.DeletePodsAsync(state.AgentPods.Where(agent => IsSkipped(agent, state)), cancellation);
        }

        await WriteAsync(state.Layout, next, mounted.TrustRevision, cancellation);
        return true;
    }

    /// <summary>Restarts the pods: without a new certificate, nothing shows whether a running pod has loaded a new bundle.</summary>
    public Task ChangeTrustAsync(ClusterState state, CertificateSet next, CancellationToken cancellation) =>
        WriteAsync(state.Layout, next, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(next.Bundle)))[..16], cancellation);

    public bool IsLoaded(ClusterState state, MountedCertificates mounted) => _loaded.Has(state.Cluster.Metadata.Uid, mounted.Ids);

    /// <summary>Reloads the pods that present an old certificate. The kubelet updates their files within about a minute.</summary>
    /// <returns>Whether all pods present the mounted certificates.</returns>
    public async Task<bool> LoadAsync(ClusterState state, MountedCertificates mounted, CancellationToken cancellation)
    {
        string uid = state.Cluster.Metadata.Uid;
        if (IsLoaded(state, mounted) || _polled.Has(uid))
        {
            return IsLoaded(state, mounted);
        }

        _polled.Set(uid);
        HashSet<string> known =
            _presented.TryGetValue(uid, out (string Ids, HashSet<string> Pods) last) && last.Ids == mounted.Ids ? last.Pods : [];
        V1Pod[] pods = [.. PodsOf(state)];
        ConcurrentQueue<string> presenting = new(pods.Select(static pod => pod.Metadata.Uid).Where(known.Contains));
        var options = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentPodsMax, CancellationToken = cancellation };
        await Parallel.ForEachAsync(pods.Where(pod => !known.Contains(pod.Metadata.Uid)), options, async (pod, stop) =>
        {
            if (await PresentsAsync(pod, state, mounted, stop))
            {
                presenting.Enqueue(pod.Metadata.Uid);
            }
        });

        _presented.Set(uid, (mounted.Ids, presenting.ToHashSet(StringComparer.Ordinal)));
        if (presenting.Count == pods.Length)
        {
            _loaded.Set(uid, mounted.Ids);
        }

        return presenting.Count == pods.Length;
    }

    /// <summary>
    /// Whether a change goes on without a server whose node responds. Without a quorum no server is ready, but one that runs must still
    /// follow each step.
    /// </summary>
    public static bool IsSkipped(ServerPod server, Consensus? consensus)
    {
        bool isOutside = consensus?.Peers.Any(peer => peer.Name == server.Name && peer.IsHealthy) == false;
        return !server.IsLost && server.NotReadyFor >= ServerPlan.LostAfter && (server.IsPending || isOutside);
    }

    /// <summary>Likewise, a new agent cannot become ready without a quorum, and works as soon as there is one.</summary>
    private static bool IsSkipped(V1Pod agent, ClusterState state)
    {
        bool waitsForQuorum = state.Consul is null && agent is { Status.Phase: "Running", Metadata.DeletionTimestamp: null }
            && PodTrouble.Of(agent, state.Now) == AgentTrouble.NeverReady;
        return state.IsAbsent(agent) && !waitsForQuorum;
    }

    private static IEnumerable<V1Pod> PodsOf(ClusterState state) => state.PresentServerPods
        .Where(pod => !state.Observed.Pods.Any(it => it.Name == pod.Metadata.Name && IsSkipped(it, state.Observed.Consensus)))
        .Concat(state.AgentPods.Where(pod => !IsSkipped(pod, state)))
        .Where(ClusterReader.HasCertificate);

    /// <returns>Whether the pod presents its mounted certificate. One that presents another is told to reload.</returns>
    private async Task<bool> PresentsAsync(V1Pod pod, ClusterState state, MountedCertificates mounted, CancellationToken cancellationToken)
    {
        if (pod.Status?.PodIP is not { Length: > 0 } address
            || await consul.ShownCertificateAsync(address, ClusterCertificates.HttpsPort, cancellationToken) is not { } shown)
        {
            return false;
        }

        bool isServer = pod.Metadata.Label(ClusterLayout.ComponentLabel) == "server";
        if (shown == (isServer ? mounted.Servers : mounted.Agents)?.Id)
        {
            return true;
        }

        AgentAccess access = ClusterReader.AccessTo(pod, state.Cluster, state.Token, mounted.Servers?.TrustedCas, isServer);
        await consul.ReloadAsync(address, access, cancellationToken);
        return false;
    }

    private async Task WriteAsync(ClusterLayout layout, CertificateSet set, string? trustRevision, CancellationToken cancellation)
    {
        // The servers' Secret is the record of a change, so it is written last.
        if (set.Agents is not null)
        {
            await SecretOf(layout.AgentCertificateSecretName, set.Agents).ApplyAsync(api, cancellation);
        }

        await SecretOf(layout.ServerCertificateSecretName, set.Servers).ApplyAsync(api, cancellation);

        DesiredObject<V1Secret> SecretOf(string name, IssuedCertificate pair) => new(KubeResources.Secrets, new V1Secret
        {
            Metadata = layout.Metadata(name, "tls", trustRevision is null
                ? null
                : new Dictionary<string, string>(StringComparer.Ordinal) { [ClusterCertificates.TrustAnnotation] = trustRevision }),
            Data = Secrets.Data(
                (ClusterCertificates.CaBundleEntry, set.Bundle),
                (ClusterCertificates.CertificateEntry, pair.Certificate),
                (ClusterCertificates.KeyEntry, pair.Key)),
        });
    }
}
