using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Credentials;

/// <summary>tls.mode secret: takes certificates, or a CA to issue them, from the user's Secrets.</summary>
/// <remarks>Pods mount validated copies, so a broken or deleted Secret does not reach them, and a new CA can be staged.</remarks>
internal static class ProvidedCertificates
{
    /// <returns>False while it waits for pods.</returns>
    public static bool Plan(CredentialPlan plan, MountedCertificates mounted)
    {
        ClusterState state = plan.State;
        TlsSpec tls = state.Cluster.Spec.Tls;
        string[] copies = [state.Layout.ServerCertificateSecretName, state.Layout.AgentCertificateSecretName];
        if (copies.FirstOrDefault(name => name == tls.ServerSecretName || name == tls.AgentSecretName) is { } taken)
        {
            throw ReconcileException.InvalidSpec($"tls: the operator writes the Secret {taken}; give yours another name");
        }

        CertificateSet wanted = WantedOf(plan, mounted);
        if (wanted.Servers != mounted.Servers?.Pair || (wanted.Agents is not null && wanted.Agents != mounted.Agents?.Pair))
        {
            if (CertificateDelivery.Install(plan, mounted, wanted))
            {
                plan.Add(new RecordEvent(CertificateDelivery.EventReason, "servers and agents get new certificates"));
            }

            return false;
        }

        bool isLoaded = CertificateDelivery.Load(plan, mounted);
        if (isLoaded && wanted.Bundle != mounted.Servers.TrustedCas)
        {
            CertificateDelivery.ChangeTrust(plan, wanted);
            plan.Add(new RecordEvent(CertificateDelivery.EventReason, "servers and agents restart with the new CA bundle"));
        }

        return isLoaded;
    }

    private static CertificateSet WantedOf(CredentialPlan plan, MountedCertificates mounted)
    {
        ClusterState state = plan.State;
        TlsSpec tls = state.Cluster.Spec.Tls;
        string bundle = CertificateCheck.Bundle(tls switch
        {
            { CaCert: { } ca } => Entry(ca.SecretName, ca.SecretKey ?? ClusterCertificates.CertificateEntry),
            { ServerSecretName: { Length: > 0 } name } => Entry(name, ClusterCertificates.CaBundleEntry),
            _ => throw ReconcileException.InvalidSpec("tls.mode secret needs tls.serverSecretName, or tls.caCert and tls.caKey"),
        });
        bool hasAgents = state.Cluster.Spec.Agents is { Enabled: true, Join: null or [] };
        return new CertificateSet(
            bundle,
            Pair(tls.ServerSecretName, mounted.Servers, isServer: true),
            hasAgents ? Pair(tls.AgentSecretName, mounted.Agents, isServer: false) : null);

        string Entry(string secret, string entry) => plan.RequiredSecret(secret).RequiredEntry(entry);

        IssuedCertificate Pair(string? secretName, CertificateInUse? present, bool isServer)
        {
            if (!string.IsNullOrEmpty(secretName))
            {
                V1Secret secret = plan.RequiredSecret(secretName);
                var pair = new IssuedCertificate(
                    secret.RequiredEntry(ClusterCertificates.CertificateEntry), secret.RequiredEntry(ClusterCertificates.KeyEntry));
                return Validated(state, pair, bundle, isServer, $"the certificate in the Secret {secretName}");
            }

            SecretEntrySpec key = tls.CaKey ?? throw ReconcileException.InvalidSpec(
                $"tls.mode secret needs tls.{(isServer ? "server" : "agent")}SecretName or tls.caKey");
            string caKey = Entry(key.SecretName, key.SecretKey ?? ClusterCertificates.KeyEntry);
            return present is { Certificate.HasWantedNames: true } && !present.Certificate.Validity.IsDue(new DateTimeOffset(state.Now))
                && CertificateCheck.ErrorOf(present.Pair, bundle, state.Now) is null
                    ? present.Pair
                    : Validated(
                        state, CertificateDelivery.Issue(state, bundle, caKey, isServer), bundle, isServer, "a certificate of the CA");
        }
    }

    private static IssuedCertificate Validated(ClusterState state, IssuedCertificate pair, string bundle, bool isServer, string source)
    {
        string name = ClusterCertificates.RoleName(state.Cluster.Spec, isServer);
        string serverName = ClusterCertificates.RoleName(state.Cluster.Spec, isServer: true);
        string? error = CertificateCheck.ErrorOf(pair, bundle, state.Now)
            ?? (!CertificateCheck.HasName(pair, name) ? $"it needs the DNS name {name}"
                : !isServer && CertificateCheck.HasName(pair, serverName) ? $"with the name {serverName}, any agent could act as a server"
                : null);
        return error is null ? pair : throw new ReconcileException("InvalidCertificate", $"{source} cannot be used: {error}");
    }
}
