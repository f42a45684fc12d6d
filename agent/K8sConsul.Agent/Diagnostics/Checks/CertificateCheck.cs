using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether the certificates of the servers, of the agent that is asked, and of the mesh CA are valid for long enough.</summary>
internal static class CertificateCheck
{
    private static readonly TimeSpan _horizon = TimeSpan.FromDays(30);

    public static PartStatus Run(Observations seen)
    {
        (string Owner, CertificateValidity Certificate)[] all = [.. All(seen).Distinct().OrderBy(static one => one.Certificate.NotAfter)];
        Gap? servers = seen.Cluster.Gap ?? seen.Cluster.Value!.VitalsGap();
        Gap? gap = servers is null or { Kind: GapKind.Unsupported } ? seen.Agent.Gap ?? servers : servers;
        Problem[] ofVault = [.. VaultProblems(seen)];
        if (all.Length == 0)
        {
            return new PartStatus(gap is null ? "none in use" : string.Empty, ofVault, gap);
        }

        // Certificates of one kind are often issued together, and then make one problem.
        Problem[] problems =
        [
            .. ofVault,
            .. all.GroupBy(one => (one.Certificate.Kind, Severity: SeverityOf(one.Certificate, seen.Now)))
                .Where(static group => group.Key.Severity != Severity.Well)
                .Select(group =>
                    Describe(group.Key.Severity, group.First().Certificate, [.. group.Select(static one => one.Owner)], seen.Now)),
        ];
        TimeSpan left = all[0].Certificate.NotAfter - seen.Now;
        return new PartStatus(left > TimeSpan.Zero ? $"the next expires in {Phrases.Duration(left)}" : "expired", problems, gap);
    }

    private static IEnumerable<(string Owner, CertificateValidity Certificate)> All(Observations seen) =>
    [
        .. (seen.Agent.Value?.Certificates ?? []).Select(certificate => (seen.Agent.Value!.Name, certificate)),
        .. (seen.Cluster.Value?.Servers ?? []).SelectMany(
            static server => server.Certificates.Select(certificate => (server.Name, certificate))),
        .. (seen.Cluster.Value?.MeshCertificates ?? []).Select(static certificate => ("the mesh", certificate)),
    ];

    private static IEnumerable<Problem> VaultProblems(Observations seen) =>
        (seen.Cluster.Value?.Servers ?? []).Where(static server => server.VaultProblem is not null).Select(static server => new Problem(
            "vault",
            Severity.Degraded,
            "The mesh CA has a problem with Vault. Certificates may fail to be issued or renewed.",
            server.VaultProblem!,
            "If the token has expired, was revoked or cannot be renewed, set a new one with \"consul connect ca set-config\". "
            + "Otherwise correct the cause in Vault, or in the network or proxy that leads to it."));

    public static Severity SeverityOf(CertificateValidity certificate, DateTimeOffset now)
    {
        if (now < certificate.NotBefore)
        {
            return Severity.Degraded;
        }

        Severity severity = Expiry.Of(certificate.NotBefore, certificate.NotAfter, now, _horizon);
        bool isRenewed = certificate.Kind
            is CertificateValidity.AutoEncrypt or CertificateValidity.SelfIssued or CertificateValidity.MeshIntermediate;
        return isRenewed && severity == Severity.Notice ? Severity.Well : severity;
    }

    private static Problem Describe(Severity severity, CertificateValidity first, string[] owners, DateTimeOffset now)
    {
        (string what, string nextStep) = first.Kind switch
        {
            CertificateValidity.AgentCa =>
                ("TLS CA", "Add a new CA to ca_file on all agents, issue new certificates, and run \"consul reload\"."),
            CertificateValidity.AutoEncrypt =>
                ("auto_encrypt certificate", "Its renewal fails. Read the agent's log, and check its agent token."),
            CertificateValidity.SelfIssued =>
                ("TLS certificate", "The server renews it by its own clock while its CA is valid. Check that clock and the CA."),
            CertificateValidity.MeshRoot => ("root certificate", "Rotate the root with \"consul connect ca set-config\"."),
            CertificateValidity.MeshIntermediate => ("intermediate certificate", "Its renewal fails. Read the leader's log."),
            _ =>
                ("TLS certificate", "Issue a new one with \"consul tls cert create -server\" (or -client), with the same additional "
                    + "names and addresses. Replace the files, and run \"consul reload\" there."),
        };
        string subject = $"The {what} of {Phrases.List([.. owners.Distinct(StringComparer.Ordinal)])}";
        string cause = $"{first.Name} is valid from {Phrases.Time(first.NotBefore)} to {Phrases.Time(first.NotAfter)}.";
        bool isForRpc = first.Kind is not (CertificateValidity.MeshRoot or CertificateValidity.MeshIntermediate);
        if (now < first.NotBefore)
        {
            const string CheckClocks = "Check the clocks of this machine and of the issuer.";
            return new Problem("certificate-not-valid-yet", severity, $"{subject} is not valid yet.", cause, CheckClocks)
            {
                IsRootCause = isForRpc,
                Nodes = owners,
            };
        }

        string symptom = now < first.NotAfter
            ? $"{subject} expires in {Phrases.Duration(first.NotAfter - now)}."
            : $"{subject} has expired, so new connections fail.";
        return new Problem("certificate-expiry", severity, symptom, cause, nextStep)
        {
            IsRootCause = isForRpc && now >= first.NotAfter,
            Nodes = owners,
        };
    }
}
