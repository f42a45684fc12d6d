using System.Net;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the certificates, and then takes the planned stage of TLS.</summary>
internal sealed class TlsReconciler(KubeApi api, IConsulGateway consul, ObjectApplier objects, TimeProvider time) : ISubReconciler
{
    private readonly CertificateStore _store = new(api, consul, time);

    public string Name => "Tls";

    public Workloads BlockedByFailure(ReconcileContext context) => context.AllIfNew;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        SecurityPlan security = context.Plan.Security;
        ReportUnusedFields(context);
        if (security.Target.Tls != TlsStage.Off)
        {
            await EnsureCertificatesAsync(context, cancellation);
        }
        else if (!context.IsNew
            && (security.Present.Tls != TlsStage.Off || context.State.PresentServerPods.Any(ClusterReader.HasCertificate)))
        {
            await RequireCertificatesAsync(context, cancellation);
        }

        context.Layout = context.Layout with { Tls = security.Next.Tls };
    }

    /// <summary>Pods need their certificates until TLS is off in all of them, but the spec no longer says who issues them.</summary>
    private async Task RequireCertificatesAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        ClusterLayout layout = context.Layout;
        MountedCertificates mounted = await _store.ReadAsync(layout, cancellationToken);
        bool lacksAgents = mounted.Agents is null && context.State.Agents is not null && layout.AgentsTls.Stage != TlsStage.Off;
        if (mounted.Servers is null || lacksAgents)
        {
            string secret = mounted.Servers is null ? layout.ServerCertificateSecretName : layout.AgentCertificateSecretName;
            throw LostSecrets.Refuse(context, secret, $"{LostSecrets.FromCopy}, or set tls.mode back until the cluster is Ready");
        }
    }

    private async Task EnsureCertificatesAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        TlsSpec tls = context.Cluster.Spec.Tls;
        ValidateNames(tls);
        bool isSettled = tls.Mode == "auto"
            ? await new GeneratedCertificates(api, _store).ReconcileAsync(context, cancellation)
            : await new ProvidedCertificates(api, _store).ReconcileAsync(context, cancellation);
        context.IsPolling |= !isSettled;

        MountedCertificates mounted = await _store.ReadAsync(layout, cancellation);
        CertificateInUse servers = mounted.Servers ?? throw new InvalidOperationException("the servers' certificate was just deleted");
        context.Layout = layout with { TrustRevision = mounted.TrustRevision };
        context.Reports.Expiry = (
            new[] { servers, mounted.Agents ?? servers }.Min(used => used.Certificate.Validity.To).UtcDateTime,
            CertificateCheck.ExpiryOf(servers.TrustedCas));

        if (tls.Mode == "secret")
        {
            WarnOfExpiry(context, servers, "tls.serverSecretName", tls.ServerSecretName);
            WarnOfExpiry(context, mounted.Agents, "tls.agentSecretName", tls.AgentSecretName);
        }

        // The user's CA may already be where clients expect it.
        bool isPublished = tls is { Mode: "secret", CaCert.SecretKey: null or ClusterCertificates.CertificateEntry }
            && tls.CaCert.SecretName == layout.CaSecretName;
        if (!isPublished)
        {
            await objects.SetAsync(layout, ClusterCertificates.TrustedCas(layout, servers.TrustedCas), isWanted: true, cancellation);
        }
    }

    /// <summary>The operator cannot renew a certificate from the user's Secret.</summary>
    private static void WarnOfExpiry(ReconcileContext context, CertificateInUse? used, string field, string? secret)
    {
        if (!string.IsNullOrEmpty(secret) && used?.Certificate.Validity is { } validity
            && validity.IsOverdue(new DateTimeOffset(context.State.Now)))
        {
            context.Warnings.Add(new Problem(
                "CertificateExpiring", $"the certificate in the Secret {secret} ({field}) expires at {validity.To:u}: renew it"));
        }
    }

    private static void ValidateNames(TlsSpec tls)
    {
        if (tls.ExtraIpAddresses?.FirstOrDefault(text => !IPAddress.TryParse(text, out _) || text.Contains('%')) is { } address)
        {
            throw ReconcileException.InvalidSpec($"tls.extraIpAddresses: \"{address}\" is not an IP address");
        }

        if (tls.ExtraDnsNames?.FirstOrDefault(text => !IsDnsName(text is ['*', '.', .. var rest] ? rest : text)) is { } name)
        {
            throw ReconcileException.InvalidSpec($"tls.extraDnsNames: \"{name}\" is not a DNS name");
        }

        static bool IsDnsName(string text) => text.All(char.IsAscii) && Uri.CheckHostName(text) == UriHostNameType.Dns;
    }

    private static void ReportUnusedFields(ReconcileContext context)
    {
        TlsSpec tls = context.Cluster.Spec.Tls;
        if (tls is { Mode: not "secret" } and not { ServerSecretName: null or "", AgentSecretName: null or "", CaCert: null, CaKey: null })
        {
            context.Refusals.Add(new Problem("UnusedField", "the Secrets named in tls are used only with tls.mode: secret"));
        }

        if (tls is { Mode: "secret", CaKey: null } and not { ExtraDnsNames: null or [], ExtraIpAddresses: null or [] })
        {
            context.Refusals.Add(new Problem("UnusedField", "tls.extraDnsNames and extraIpAddresses do not change your own certificates"));
        }

        if (tls.Mode == "secret" && context.Cluster.Metadata.Annotation(GeneratedCertificates.RequestAnnotation) is not null)
        {
            context.Warnings.Add(new Problem("CaUnchanged", "the CA stays: to rotate a CA of your own, change it in its Secret"));
        }
    }
}
