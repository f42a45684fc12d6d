using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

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

/// <summary>Plans how certificates reach the pods, whoever issued them. No pod gets one that another pod does not trust yet.</summary>
internal static class CertificateDelivery
{
    public const string EventReason = "ChangeCertificates";

    private const int CertificateDays = 365;

    /// <summary>Clocks of nodes differ, so certificates are valid from this much earlier.</summary>
    public static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);

    public static IssuedCertificate Issue(ClusterState state, string caCertificate, string caKey, bool isServer)
    {
        using CertificateAuthority? ca = CertificateAuthority.TryOpen(caCertificate, caKey, out string error);
        CertificateWish wish = WishOf(state.Layout, isServer);

        // A CA that the user has just created cannot issue a backdated certificate.
        return ca?.TryIssue(wish, new(state.Now - ClockSkew), out error)
            ?? ca?.TryIssue(wish, new(state.Now), out error)
            ?? throw new ReconcileException("InvalidCertificate", "the CA cannot issue a certificate: " + error);
    }

    /// <exception cref="ReconcileException">One of the Secrets belongs to someone else.</exception>
    public static MountedCertificates Mounted(CredentialPlan plan)
    {
        ClusterLayout layout = plan.State.Layout;
        V1Secret? servers = plan.Secret(layout.ServerCertificateSecretName);
        V1Secret? agents = plan.Secret(layout.AgentCertificateSecretName);
        if (new[] { servers, agents }.OfType<V1Secret>().FirstOrDefault(it => !Ownership.IsOwned(it, layout.Name, "tls")) is { } foreign)
        {
            throw Ownership.Conflict(foreign, layout.Name);
        }

        return new MountedCertificates(
            CertificateInUse.Of(servers, WishOf(layout, isServer: true)),
            CertificateInUse.Of(agents, WishOf(layout, isServer: false)),
            servers?.Metadata.Annotation(ClusterCertificates.TrustAnnotation));
    }

    /// <returns>False: pods first have to restart to trust the issuer.</returns>
    public static bool Install(CredentialPlan plan, MountedCertificates mounted, CertificateSet next)
    {
        ClusterState state = plan.State;
        if (mounted.Servers is { } servers && PodsOf(state).Any())
        {
            string both = CertificateCheck.Bundle(servers.TrustedCas, next.Bundle);
            if (!CertificateCheck.Includes(servers.TrustedCas, next.Bundle) && !next.IsTrustedBy(servers.TrustedCas, state.Now))
            {
                ChangeTrust(plan, new CertificateSet(both, servers.Pair, mounted.Agents?.Pair ?? next.Agents));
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
            plan.Add(new StopAgents([.. state.AgentPods.Where(agent => IsSkipped(agent, state))]));
        }

        Write(plan, next, mounted.TrustRevision);
        return true;
    }

    /// <summary>Restarts the pods: without a new certificate, nothing shows whether a running pod has loaded a new bundle.</summary>
    public static void ChangeTrust(CredentialPlan plan, CertificateSet next) => Write(plan, next, ContentHash.Of(next.Bundle)[..16]);

    /// <summary>Reloads the pods that present an old certificate.</summary>
    /// <returns>Whether all pods present the mounted certificates.</returns>
    public static bool Load(CredentialPlan plan, MountedCertificates mounted)
    {
        plan.Add(new ReloadPods(plan.Seen.UnloadedPods, mounted.Servers?.TrustedCas));
        return plan.Seen.LoadedCertificates == mounted.Ids;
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

    /// <summary>The pods that have to follow each step.</summary>
    public static IEnumerable<V1Pod> PodsOf(ClusterState state) => state.PresentServerPods
        .Where(pod => !state.Observed.Pods.Any(it => it.Name == pod.Metadata.Name && IsSkipped(it, state.Observed.Consensus)))
        .Concat(state.AgentPods.Where(pod => !IsSkipped(pod, state)))
        .Where(ClusterReader.HasCertificate);

    private static CertificateWish WishOf(ClusterLayout layout, bool isServer) =>
        ClusterCertificates.Wish(layout, isServer, CertificateDays);

    private static void Write(CredentialPlan plan, CertificateSet set, string? trustRevision)
    {
        // The servers' Secret is the record of a change, so it is written last.
        ClusterLayout layout = plan.State.Layout;
        if (set.Agents is not null)
        {
            plan.Apply(SecretOf(layout.AgentCertificateSecretName, set.Agents));
        }

        plan.Apply(SecretOf(layout.ServerCertificateSecretName, set.Servers));

        V1Secret SecretOf(string name, IssuedCertificate pair) => new()
        {
            Metadata = layout.Metadata(name, "tls", trustRevision is null
                ? null
                : new Dictionary<string, string>(StringComparer.Ordinal) { [ClusterCertificates.TrustAnnotation] = trustRevision }),
            Data = Secrets.Data(
                (ClusterCertificates.CaBundleEntry, set.Bundle),
                (ClusterCertificates.CertificateEntry, pair.Certificate),
                (ClusterCertificates.KeyEntry, pair.Key)),
        };
    }
}
