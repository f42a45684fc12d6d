using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>One version of the CA, with its certificates and keys parsed. Immutable.</summary>
/// <remarks>
/// Until the mesh is first used, the CA is at most an agent-only key (<see cref="AgentCaRecord.IsAgentOnly"/>), which servers of
/// earlier releases can read too.
/// </remarks>
internal sealed class CaState
{
    /// <summary>The longest TTL of a client agent's certificate.</summary>
    public static readonly TimeSpan AgentTtlMax = TimeSpan.FromHours(72);

    /// <param name="previous">Lends its <see cref="Signer"/> if the key is the same. Opening one takes milliseconds.</param>
    public CaState(CaRecords records, ulong index = 0, int restores = 0, CaState? previous = null)
    {
        (Records, Index, Restores) = (records, index, restores);
        Settings = CaSettings.ReadStored(records.Configuration?.Config ?? string.Empty);
        AgentOnlyKey = records.Keys.LastOrDefault(static key => key.IsAgentOnly);
        ClusterId = AgentOnlyKey is null ? string.Empty : ClusterIdOf(AgentOnlyKey);
        AgentOnlySigner = AgentOnlyKey is null ? null : CaSigner.TryOpen(AgentOnlyKey, ClusterId);
        if (records.Configuration is { } config && records.Roots.FirstOrDefault(static root => root.Active) is { } active)
        {
            ActiveRoot = MeshRoots.WithoutParents(active);
            ClusterId = config.ClusterId;

            // Consul's releases derive the key's ID in different ways, so the key is found by its root.
            Key = records.Keys.LastOrDefault(key => !key.IsAgentOnly && key.Certificate.Trim() == active.RootCert.Trim());
            UsesVault = config.Provider == CaSettings.VaultProvider;
            if (Key is not null)
            {
                if (config.Provider == CaSettings.BuiltInProvider)
                {
                    Signer = previous?.FindSigner(Key, ClusterId) ?? CaSigner.TryOpen(Key, ClusterId);
                }

                X509Certificate2? signing = UsesVault && Key.VaultIssuerId is not null
                    ? CaCertificates.Parse(Key.IntermediateCertificate).FirstOrDefault()
                    : Signer?.Certificate;
                Signing = signing is null ? null : Lifetime.Of(signing);
                Chain = CaCertificates.Concat(
                    CrossSignedOf(ActiveRoot).Prepend(Key.IntermediateCertificate).Where(static pem => pem.Length > 0));
            }
        }

        IEnumerable<CaRootRecord> agentOnly = records.Keys.Where(static key => key.IsAgentOnly).Select(key =>
            CaCertificates.Describe(key.Certificate, ClusterIdOf(key)) with
            {
                Active = !IsInitialized && key == AgentOnlyKey,
                CreateIndex = key.CreateIndex,
                ModifyIndex = key.ModifyIndex,
            });
        IEnumerable<CaRootRecord> stored = records.Roots.Select(MeshRoots.WithoutParents);
        Roots = [.. stored.Concat(agentOnly).DistinctBy(static root => root.Id, StringComparer.Ordinal)];
    }

    public CaRecords Records { get; }

    public ulong Index { get; }

    public int Restores { get; }

    public CaSettings Settings { get; }

    /// <summary>Empty while there is no root.</summary>
    public string ClusterId { get; }

    /// <summary>All trusted roots, including those of agent-only keys, as they may be published.</summary>
    public IReadOnlyList<CaRootRecord> Roots { get; }

    /// <summary>The root of new service leaves; null until the mesh is first used.</summary>
    public CaRootRecord? ActiveRoot { get; }

    public bool IsInitialized => ActiveRoot is not null;

    public AgentCaRecord? Key { get; }

    public string TrustDomain => CaSigner.TrustDomainOf(ClusterId);

    public bool UsesVault { get; }

    /// <summary>Null unless the key is in the state, as it is with the built-in provider.</summary>
    public CaSigner? Signer { get; }

    /// <summary>The lifetime of the certificate that signs leaves. Null if there is none, as after some restores.</summary>
    public Lifetime? Signing { get; }

    /// <summary>What is appended to a leaf: the intermediate, then the cross-signed root.</summary>
    public string Chain { get; } = string.Empty;

    public bool HasIntermediate => Key is { IntermediateCertificate.Length: > 0 };

    public AgentCaRecord? AgentOnlyKey { get; }

    public CaSigner? AgentOnlySigner { get; }

    private X509Certificate2Collection RootCertificates => field ??= CaCertificates.Parse(Roots.Select(static root => root.RootCert));

    private X509Certificate2Collection IntermediateCertificates =>
        field ??= CaCertificates.Parse(Roots.SelectMany(static root => root.IntermediateCerts));

    public LeafProfile AgentLeaf(CertificateSigningRequest request, string trustDomain)
    {
        var id = SpiffeId.ForAgent(trustDomain, request.Datacenter, request.Node);
        TimeSpan ttl = Settings.LeafTtl < AgentTtlMax ? Settings.LeafTtl : AgentTtlMax;
        return new LeafProfile(id, request.Key, request.Encoded, ttl) { DnsNames = request.Names, Addresses = request.Addresses };
    }

    /// <returns>The leaf, as PEM.</returns>
    public string SignWithAgentOnlyKey(CertificateSigningRequest request, DateTimeOffset now)
    {
        CaSigner signer = AgentOnlySigner
            ?? throw ApiRefusedException.Failed("no leader has made an authority for agents' certificates yet");
        return signer.SignLeaf(AgentLeaf(request, signer.TrustDomain), now);
    }

    /// <summary>
    /// The root of a new agent certificate, as PEM. The intermediate is included, because older agents get it only from here.
    /// </summary>
    public string AgentIssuers(DateTimeOffset now) =>
        (CanSign(now) ? Key : AgentOnlyKey) is { } key
            ? CaCertificates.Concat([MeshRoots.FirstOf(key.Certificate), MeshRoots.FirstOf(key.IntermediateCertificate)])
            : string.Empty;

    public bool CanSign(DateTimeOffset now) => now < Signing?.NotAfter;

    /// <summary>Whether the CA issued the certificate to a client agent of this datacenter, and it is valid now.</summary>
    public bool TrustsAgent(X509Certificate2 certificate, string datacenter, DateTimeOffset now) =>
        CaCertificates.IdentitiesOf(certificate) is [{ Kind: SpiffeKind.Agent } id]
        && id.Datacenter == datacenter
        && CaCertificates.Verify(certificate, IntermediateCertificates, RootCertificates, now);

    /// <summary>The copies of the root that its predecessors have signed.</summary>
    public static IEnumerable<string> CrossSignedOf(CaRootRecord root)
    {
        if (root.IntermediateCerts.Count == 0)
        {
            return [];
        }

        string? subject = CaCertificates.Parse(root.RootCert).FirstOrDefault()?.Subject;
        return root.IntermediateCerts.Where(pem => CaCertificates.Parse(pem).Any(copy => copy.Subject == subject));
    }

    private CaSigner? FindSigner(AgentCaRecord key, string clusterId)
    {
        bool isSame = Key is { } own
            && (own.Key, own.Certificate, own.IntermediateCertificate) == (key.Key, key.Certificate, key.IntermediateCertificate);
        return isSame && ClusterId == clusterId ? Signer : null;
    }

    private static string ClusterIdOf(AgentCaRecord agentOnly) => agentOnly.Id[AgentCaRecord.OwnPrefix.Length..];
}
