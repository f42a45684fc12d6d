using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>tls.mode auto: plans the operator's own CA, by the steps of <see cref="CertificatePlan"/>.</summary>
internal static class GeneratedCertificates
{
    /// <summary>On the ConsulCluster, with any value: requests another CA. It is removed when the rotation begins.</summary>
    public const string RequestAnnotation = "k8sconsul.io/rotate-authority";

    private const int CaDays = 1825;
    private const string CertificateEntry = ClusterCertificates.CertificateEntry;
    private const string KeyEntry = ClusterCertificates.KeyEntry;
    private const string NextCertificateEntry = "next.crt";
    private const string NextKeyEntry = "next.key";
    private const string FormerTrustEntry = "former.crt";

    /// <summary>See <see cref="CrossCertificates"/>. Only a cluster with machines gets this entry.</summary>
    private const string LinksEntry = "cross.crt";

    /// <returns>False while it waits for pods.</returns>
    public static bool Plan(CredentialPlan plan, MountedCertificates mounted)
    {
        ClusterState state = plan.State;
        bool isRotationWanted = state.Cluster.Metadata.Annotation(RequestAnnotation) is not null;
        while (true)
        {
            V1Secret? ca = plan.Secret(state.Layout.CaKeySecretName);
            RequireReplaceable(plan, ca, mounted);
            CertificateStep step = CertificatePlan.Next(new DateTimeOffset(state.Now), isRotationWanted, new Certificates
            {
                CaCertificate = CaOf(ca?.RequiredEntry(CertificateEntry)),
                Next = CaOf(ca.Entry(NextCertificateEntry)),
                Servers = mounted.Servers?.Certificate,
                Agents = mounted.Agents?.Certificate,
                AreLoaded = plan.Seen.LoadedCertificates == mounted.Ids,
            });
            ca = LinkSuccessor(plan, RecordFormerTrust(plan, ca, mounted));
            switch (step)
            {
                case KeepCertificates:
                    return true;
                case LoadCertificates:
                    return CertificateDelivery.Load(plan, mounted);
                case IssueCertificates issue:
                    Issue(plan, issue, ca!, mounted);
                    return false;
                case CreateCa:
                    Create(plan, ca, isRotationWanted);
                    isRotationWanted = false;
                    break;
                case RetireCa:
                    Retire(plan, ca!);
                    break;
                default:
                    throw new UnreachableException(step.GetType().Name);
            }

            plan.Add(new RecordEvent(CertificateDelivery.EventReason, step.Reason));
        }
    }

    private static void Issue(CredentialPlan plan, IssueCertificates step, V1Secret ca, MountedCertificates mounted)
    {
        string certificate = ca.RequiredEntry(step.ByNext ? NextCertificateEntry : CertificateEntry);
        string key = ca.RequiredEntry(step.ByNext ? NextKeyEntry : KeyEntry);
        IssuedCertificate servers = CertificateDelivery.Issue(plan.State, certificate, key, isServer: true);
        string? links = CrossCertificates.ChainOf(certificate, ca.Entry(LinksEntry), CertificateCheck.ExpiryOf(servers.Certificate));
        var issued = new CertificateSet(
            BundleOf(ca),
            servers with { Certificate = servers.Certificate + links },
            CertificateDelivery.Issue(plan.State, certificate, key, isServer: false));
        if (CertificateDelivery.Install(plan, mounted, issued))
        {
            plan.Add(new RecordEvent(CertificateDelivery.EventReason, step.Reason));
        }
    }

    /// <summary>Creates the first CA, or the successor of the present one.</summary>
    private static void Create(CredentialPlan plan, V1Secret? present, bool isRequested)
    {
        ClusterLayout layout = plan.State.Layout;
        IssuedCertificate ca = CertificateAuthority.Create(CaDays, [], new DateTimeOffset(plan.State.Now - CertificateDelivery.ClockSkew));
        if (present is null)
        {
            plan.Create(layout.Metadata(layout.CaKeySecretName, "tls"), [(CertificateEntry, ca.Certificate), (KeyEntry, ca.Key)]);
        }
        else
        {
            plan.Update(present, [(NextCertificateEntry, ca.Certificate), (NextKeyEntry, ca.Key)]);
        }

        if (isRequested)
        {
            plan.Add(new RemoveRequest(RequestAnnotation));
        }
    }

    /// <summary>Lets the present CA sign its successor, while its key exists.</summary>
    private static V1Secret? LinkSuccessor(CredentialPlan plan, V1Secret? ca)
    {
        if (plan.State.Cluster.Spec.Machines is not { Enabled: true } || ca?.Entry(NextCertificateEntry) is not { } next
            || CrossCertificates.ChainOf(next, ca.Entry(LinksEntry), DateTime.MinValue) is not null)
        {
            return ca;
        }

        var present = new IssuedCertificate(ca.RequiredEntry(CertificateEntry), ca.RequiredEntry(KeyEntry));
        return plan.Update(ca, [(LinksEntry, CrossCertificates.Create(present, next) + ca.Entry(LinksEntry))]);
    }

    private static void Retire(CredentialPlan plan, V1Secret ca)
    {
        string next = ca.RequiredEntry(NextCertificateEntry);
        List<(string, string?)> entries =
            [(CertificateEntry, next), (KeyEntry, ca.Entry(NextKeyEntry)), (NextCertificateEntry, null), (NextKeyEntry, null)];
        if (ca.Entry(LinksEntry) is { } links)
        {
            entries.Add((LinksEntry, CrossCertificates.ChainOf(next, links, plan.State.Now)));
        }

        plan.Update(ca, [.. entries]);
    }

    /// <summary>While pods trust another CA, the CA's Secret says so, because all other Secrets that show it can be lost.</summary>
    private static V1Secret? RecordFormerTrust(CredentialPlan plan, V1Secret? ca, MountedCertificates mounted)
    {
        if (ca is null || mounted.Servers?.TrustedCas is not { } trusted)
        {
            return ca;
        }

        bool isMoving = !CertificateCheck.Includes(BundleOf(ca), trusted);
        bool isRecorded = ca.Entry(FormerTrustEntry) is not null;
        return isMoving == isRecorded ? ca : plan.Update(ca, [(FormerTrustEntry, isMoving ? trusted : null)]);
    }

    /// <summary>The CA can issue lost certificates again. With both certificates, the pods can be brought to a new CA.</summary>
    private static void RequireReplaceable(CredentialPlan plan, V1Secret? ca, MountedCertificates mounted)
    {
        if (mounted is { Servers: not null, Agents: not null })
        {
            return;
        }

        ClusterLayout layout = plan.State.Layout;
        Func<V1Pod, bool> needsIt = mounted.Servers is null ? ClusterReader.HasCertificate : IsAgentWithCertificate;
        if (ca is null)
        {
            LostSecrets.RequireUnused(plan, layout.CaKeySecretName, needsIt);
            return;
        }

        string? trusted = (mounted.Servers ?? mounted.Agents)?.TrustedCas
            ?? plan.Secret(layout.CaSecretName).Entry(CertificateEntry)
            ?? ca.Entry(FormerTrustEntry);
        if (trusted is not null && !CertificateCheck.Includes(BundleOf(ca), trusted))
        {
            // The pods are still on their way from another CA to this one.
            string lost = mounted.Servers is null ? layout.ServerCertificateSecretName : layout.AgentCertificateSecretName;
            LostSecrets.RequireUnused(plan, lost, needsIt);
        }
    }

    private static string BundleOf(V1Secret? ca) => CertificateCheck.Bundle(ca.Entry(CertificateEntry), ca.Entry(NextCertificateEntry));

    private static bool IsAgentWithCertificate(V1Pod pod) => !ClusterReader.IsServer(pod) && ClusterReader.HasCertificate(pod);

    private static CaCertificate? CaOf(string? pem)
    {
        using X509Certificate2? certificate = pem is null ? null : new PemText(pem).FirstCertificate();
        return certificate is null ? null : new CaCertificate(CertificateInUse.IdOf(certificate), CertificateInUse.ValidityOf(certificate));
    }
}
