using System.Diagnostics;
using K8sConsul.Entities;
using K8sConsul.Go;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>Plans the certificates, and then the stage of TLS.</summary>
internal static class TlsCredentials
{
    public static void Plan(CredentialPlan plan)
    {
        SecurityPlan security = plan.Seen.Plan.Security;
        ReportUnusedFields(plan);
        if (security.Target.Tls != TlsStage.Off)
        {
            EnsureCertificates(plan);
        }
        else if (!plan.Seen.IsNew
            && (security.Present.Tls != TlsStage.Off || plan.State.PresentServerPods.Any(ClusterReader.HasCertificate)))
        {
            RequireCertificates(plan);
        }

        plan.Add(new AdvanceLayout(layout => layout with { Tls = security.Next.Tls }));
    }

    /// <summary>Pods need their certificates until TLS is off in all of them, but the spec no longer says who issues them.</summary>
    private static void RequireCertificates(CredentialPlan plan)
    {
        ClusterLayout layout = plan.State.Layout;
        MountedCertificates mounted = CertificateDelivery.Mounted(plan);
        bool lacksAgents = mounted.Agents is null && plan.State.Agents is not null && layout.AgentsTls.Stage != TlsStage.Off;
        if (mounted.Servers is null || lacksAgents)
        {
            string secret = mounted.Servers is null ? layout.ServerCertificateSecretName : layout.AgentCertificateSecretName;
            throw LostSecrets.Refuse(plan, secret, $"{LostSecrets.FromCopy}, or set tls.mode back until the cluster is Ready");
        }
    }

    private static void EnsureCertificates(CredentialPlan plan)
    {
        TlsSpec tls = plan.State.Cluster.Spec.Tls;
        ValidateNames(tls);
        MountedCertificates mounted = CertificateDelivery.Mounted(plan);
        bool isSettled = tls.Mode == "auto" ? GeneratedCertificates.Plan(plan, mounted) : ProvidedCertificates.Plan(plan, mounted);
        plan.IsPolling = !isSettled;
        if (plan.Actions.OfType<ApplySecret>().Any())
        {
            mounted = CertificateDelivery.Mounted(plan);
        }

        CertificateInUse servers = mounted.Servers ?? throw new UnreachableException("the plan leaves the servers without a certificate");
        plan.Add(new AdvanceLayout(layout => layout with { TrustRevision = mounted.TrustRevision }));
        plan.Add(new ReportExpiry(
            new[] { servers, mounted.Agents ?? servers }.Min(static used => used.Certificate.Validity.To).UtcDateTime,
            CertificateCheck.ExpiryOf(servers.TrustedCas)));
        if (tls.Mode == "secret")
        {
            WarnOfExpiry(plan, servers, "tls.serverSecretName", tls.ServerSecretName);
            WarnOfExpiry(plan, mounted.Agents, "tls.agentSecretName", tls.AgentSecretName);
        }

        // The user's CA may already be where clients expect it.
        bool isPublished = tls is { Mode: "secret", CaCert.SecretKey: null or ClusterCertificates.CertificateEntry }
            && tls.CaCert.SecretName == plan.State.Layout.CaSecretName;
        if (!isPublished)
        {
            plan.Add(new PublishCas(servers.TrustedCas));
        }
    }

    /// <summary>The operator cannot renew a certificate from the user's Secret.</summary>
    private static void WarnOfExpiry(CredentialPlan plan, CertificateInUse? used, string field, string? secret)
    {
        if (!string.IsNullOrEmpty(secret) && used?.Certificate.Validity is { } validity
            && validity.IsOverdue(new DateTimeOffset(plan.State.Now)))
        {
            plan.Warnings.Add(new Problem(
                "CertificateExpiring", $"the certificate in the Secret {secret} ({field}) expires at {validity.To:u}: renew it"));
        }
    }

    private static void ValidateNames(TlsSpec tls)
    {
        if (tls.ExtraIpAddresses?.FirstOrDefault(text => !GoIp.TryParseHost(text, out _) || text.Contains('%')) is { } address)
        {
            throw ReconcileException.InvalidSpec($"tls.extraIpAddresses: \"{address}\" is not an IP address");
        }

        if (tls.ExtraDnsNames?.FirstOrDefault(text => !IsDnsName(text is ['*', '.', .. var rest] ? rest : text)) is { } name)
        {
            throw ReconcileException.InvalidSpec($"tls.extraDnsNames: \"{name}\" is not a DNS name");
        }

        static bool IsDnsName(string text) => text.All(char.IsAscii) && Uri.CheckHostName(text) == UriHostNameType.Dns;
    }

    private static void ReportUnusedFields(CredentialPlan plan)
    {
        TlsSpec tls = plan.State.Cluster.Spec.Tls;
        if (tls is { Mode: not "secret" } and not { ServerSecretName: null or "", AgentSecretName: null or "", CaCert: null, CaKey: null })
        {
            plan.Refusals.Add(new Problem("UnusedField", "the Secrets named in tls are used only with tls.mode: secret"));
        }

        if (tls is { Mode: "secret", CaKey: null } and not { ExtraDnsNames: null or [], ExtraIpAddresses: null or [] })
        {
            plan.Refusals.Add(new Problem("UnusedField", "tls.extraDnsNames and extraIpAddresses do not change your own certificates"));
        }

        if (tls.Mode == "secret" && plan.State.Cluster.Metadata.Annotation(GeneratedCertificates.RequestAnnotation) is not null)
        {
            plan.Warnings.Add(new Problem("CaUnchanged", "the CA stays: to rotate a CA of your own, change it in its Secret"));
        }
    }
}
