using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>tls.mode auto: keeps the operator's own CA, and carries out <see cref="CertificatePlan"/>.</summary>
internal sealed class GeneratedCertificates(KubeApi api, CertificateStore store)
{
    /// <summary>On the ConsulCluster, with any value: requests another CA. It is removed when the rotation begins.</summary>
    public const string RequestAnnotation = "k8sconsul.io/rotate-authority";

    private const int CaDays = 1825;
    private const string CertificateEntry = ClusterCertificates.CertificateEntry;
    private const string KeyEntry = ClusterCertificates.KeyEntry;
    private const string NextCertificateEntry = "next.crt";
    private const string NextKeyEntry = "next.key";
    private const string FormerTrustEntry = "former.crt";

    /// <returns>False while it waits for pods.</returns>
    public async Task<bool> ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        bool isRotationWanted = state.Cluster.Metadata.Annotation(RequestAnnotation) is not null;
        while (true)
        {
            MountedCertificates mounted = await store.ReadAsync(state.Layout, cancellation);
            V1Secret? ca = await api.GetSecretAsync(state.Layout, state.Layout.CaKeySecretName, cancellation);
            await RequireReplaceableAsync(context, ca, mounted, cancellation);
            CertificateStep step = CertificatePlan.Next(new DateTimeOffset(state.Now), isRotationWanted, new Certificates
            {
                CaCertificate = CaOf(ca?.RequiredEntry(CertificateEntry)),
                Next = CaOf(ca.Entry(NextCertificateEntry)),
                Servers = mounted.Servers?.Certificate,
                Agents = mounted.Agents?.Certificate,
                AreLoaded = store.IsLoaded(state, mounted),
            });
            ca = await RecordFormerTrustAsync(ca, mounted, cancellation);
            if (step is KeepCertificates || !await ExecuteAsync(step, state, ca, mounted, cancellation))
            {
                return step is KeepCertificates;
            }

            if (step is CreateCa && isRotationWanted)
            {
                await api.RemoveAnnotationAsync(state.Cluster, RequestAnnotation, cancellation);
                isRotationWanted = false;
            }

            if (step is not LoadCertificates)
            {
                context.Events.Add(("ChangeCertificates", step.Reason));
            }
        }
    }

    private async Task<bool> ExecuteAsync(
        CertificateStep step, ClusterState state, V1Secret? ca, MountedCertificates mounted, CancellationToken cancellation)
    {
        switch (step)
        {
            case LoadCertificates:
                return await store.LoadAsync(state, mounted, cancellation);
            case CreateCa:
                await CreateAsync(state, ca, cancellation);
                return true;
            case IssueCertificates issue:
                string certificate = ca!.RequiredEntry(issue.ByNext ? NextCertificateEntry : CertificateEntry);
                string key = ca!.RequiredEntry(issue.ByNext ? NextKeyEntry : KeyEntry);
                var issued = new CertificateSet(
                    BundleOf(ca),
                    CertificateStore.Issue(state, certificate, key, isServer: true),
                    CertificateStore.Issue(state, certificate, key, isServer: false));
                return await store.InstallAsync(state, mounted, issued, cancellation);
            case RetireCa:
                await api.UpdateSecretAsync(
                    ca!,
                    [
                        (CertificateEntry, ca.Entry(NextCertificateEntry)), (KeyEntry, ca.Entry(NextKeyEntry)),
                        (NextCertificateEntry, null), (NextKeyEntry, null),
                    ],
                    cancellation);
                return true;
            default:
                throw new UnreachableException(step.GetType().Name);
        }
    }

    /// <summary>Creates the first CA, or the successor of the present one.</summary>
    private Task<V1Secret> CreateAsync(ClusterState state, V1Secret? present, CancellationToken cancellation)
    {
        IssuedCertificate created = CertificateAuthority.Create(CaDays, [], new DateTimeOffset(state.Now - CertificateStore.ClockSkew));
        if (present is not null)
        {
            return api.UpdateSecretAsync(present, [(NextCertificateEntry, created.Certificate), (NextKeyEntry, created.Key)], cancellation);
        }

        var secret = new V1Secret
        {
            Metadata = state.Layout.Metadata(state.Layout.CaKeySecretName, "tls"),
            Data = Secrets.Data((CertificateEntry, created.Certificate), (KeyEntry, created.Key)),
        };
        return api.CreateAsync(KubeResources.Secrets, secret, cancellation);
    }

    /// <summary>While pods trust another CA, the CA's Secret says so, because all other Secrets that show it can be lost.</summary>
    private async Task<V1Secret?> RecordFormerTrustAsync(V1Secret? ca, MountedCertificates mounted, CancellationToken cancellationToken)
    {
        if (ca is null || mounted.Servers?.TrustedCas is not { } trusted)
        {
            return ca;
        }

        bool isMoving = !CertificateCheck.Includes(BundleOf(ca), trusted);
        bool isRecorded = ca.Entry(FormerTrustEntry) is not null;
        if (isMoving == isRecorded)
        {
            return ca;
        }

        return await api.UpdateSecretAsync(ca, [(FormerTrustEntry, isMoving ? trusted : null)], cancellationToken);
    }

    /// <summary>The CA can issue lost certificates again. With both certificates, the pods can be brought to a new CA.</summary>
    private async Task RequireReplaceableAsync(
        ReconcileContext context, V1Secret? ca, MountedCertificates mounted, CancellationToken cancellationToken)
    {
        if (mounted is { Servers: not null, Agents: not null })
        {
            return;
        }

        ClusterLayout layout = context.State.Layout;
        Func<V1Pod, bool> needsIt = mounted.Servers is null ? ClusterReader.HasCertificate : IsAgentWithCertificate;
        if (ca is null)
        {
            LostSecrets.RequireUnused(context, layout.CaKeySecretName, needsIt);
            return;
        }

        string? trusted = (mounted.Servers ?? mounted.Agents)?.TrustedCas
            ?? (await api.GetSecretAsync(layout, layout.CaSecretName, cancellationToken)).Entry(CertificateEntry)
            ?? ca.Entry(FormerTrustEntry);
        if (trusted is not null && !CertificateCheck.Includes(BundleOf(ca), trusted))
        {
            // The pods are still on their way from another CA to this one.
            string lost = mounted.Servers is null ? layout.ServerCertificateSecretName : layout.AgentCertificateSecretName;
            LostSecrets.RequireUnused(context, lost, needsIt);
        }
    }

    private static string BundleOf(V1Secret? ca) => CertificateCheck.Bundle(ca.Entry(CertificateEntry), ca.Entry(NextCertificateEntry));

    private static bool IsAgentWithCertificate(V1Pod pod) =>
        pod.Metadata.Label(ClusterLayout.ComponentLabel) == "client" && ClusterReader.HasCertificate(pod);

    private static CaCertificate? CaOf(string? pem)
    {
        using X509Certificate2? certificate = pem is null ? null : new PemText(pem).FirstCertificate();
        return certificate is null ? null : new CaCertificate(CertificateInUse.IdOf(certificate), CertificateInUse.ValidityOf(certificate));
    }
}
