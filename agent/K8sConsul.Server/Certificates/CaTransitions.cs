using System.Security.Cryptography;
using System.Text;
using K8sConsul.Api;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Computes the next version of the CA. No transition removes a root while a certificate may still depend on it.</summary>
internal static class CaTransitions
{
    /// <summary>The number of roots is limited because every proxy holds all of them, and one log entry carries them all.</summary>
    private const int RootsMax = 64;

    /// <summary>The limit for one root, for the same reasons. Only repeated changes of the settings can reach it.</summary>
    private const int IntermediatesMax = 64;

    /// <summary>An intermediate that ends this close to its root is not renewed, because the next one would end no later.</summary>
    private static readonly TimeSpan RenewalGainMin = TimeSpan.FromMinutes(5);

    public static AgentCaRecord CreateAgentOnlyKey(string clusterId, DateTimeOffset now)
    {
        var settings = new CaSettings();
        var key = CaKey.Generate(settings);
        string root = CaSigner.CreateRoot(key, clusterId, settings.RootTtl, now);
        return new AgentCaRecord { Id = AgentCaRecord.OwnPrefix + clusterId, Certificate = root, Key = key.Pem };
    }

    /// <summary>Settles the trust domain of a configuration in the primary datacenter. An agent-only key becomes the first root.</summary>
    public static (CaState Ca, CaConfigurationRecord Config) Inherit(CaState ca, CaConfigurationRecord config)
    {
        string proposedId = config.ClusterId.Length > 0 ? config.ClusterId : Uuid.Create();
        config = config with { ClusterId = ca.ClusterId.Length > 0 ? ca.ClusterId : proposedId };
        if (ca is { IsInitialized: false, AgentOnlyKey: { } inherited })
        {
            CaConfigurationRecord builtIn = config with { Provider = CaSettings.BuiltInProvider, Config = string.Empty };
            ca = new CaState(new CaRecords(builtIn, ca.Roots, [inherited with { Id = string.Empty }]));
        }

        return (ca, config);
    }

    /// <summary>Whether a generated root must be replaced. A root that the operator supplied must be replaced by the operator.</summary>
    public static bool IsRootDue(CaState ca, DateTimeOffset now)
    {
        if (ca is not { Signer.Lifetime: { } root, Settings.RootCert: "" } || now < root.Middle)
        {
            return false;
        }

        TimeSpan left = root.NotAfter - now;
        return left < (root.NotAfter - root.NotBefore) / 10 || left < 2 * ca.Settings.LeafTtl;
    }

    /// <summary>Whether the intermediate is missing, or has lived half of its life and could be replaced by one that ends later.</summary>
    public static bool IsIntermediateDue(CaState ca, DateTimeOffset now) =>
        ca is not { Signing: { } signing, ActiveRoot: { } root, HasIntermediate: true }
        || (now >= signing.Middle && root.NotAfter - signing.NotAfter > RenewalGainMin);

    /// <summary>Whether a secondary datacenter must ask the primary for a new intermediate.</summary>
    public static bool NeedsIntermediate(CaState ca, CaStatus primary, DateTimeOffset now) =>
        IsIntermediateDue(ca, now) || (ca.ActiveRoot?.Id, ca.ClusterId) != (primary.ActiveRoot?.Id, primary.ClusterId);

    /// <summary>Adopts the primary's trust domain and roots, with a key whose intermediate the primary's active root has signed.</summary>
    public static CaRecords Follow(
        CaState ca, CaConfigurationRecord config, CaStatus primary, CaRootRecord root, NewIssuer issuer, DateTimeOffset now)
    {
        CaRootRecord known = ca.Roots.FirstOrDefault(own => own.Id == root.Id) ?? root with { CreateIndex = 0 };
        root = known with { IntermediateCerts = [.. root.IntermediateCerts.Union(known.IntermediateCerts, StringComparer.Ordinal)] };
        CaRecords next = ActivateNew(ca, config with { ClusterId = primary.ClusterId }, root, issuer, now);
        return next with { Roots = Union(next.Roots, primary.Roots.Select(static other => other with { CreateIndex = 0 })) };
    }

    /// <summary>Every new key becomes active here, and only if its trial leaves are valid with the chain that will be sent.</summary>
    /// <exception cref="ApiRefusedException">Peers would refuse the issuer's leaves.</exception>
    public static CaRecords ActivateNew(CaState ca, CaConfigurationRecord config, CaRootRecord root, NewIssuer issuer, DateTimeOffset now)
    {
        issuer.RequireValid(root.RootCert, [.. CaState.CrossSignedOf(root)], now);
        AgentCaRecord key = issuer.Key;
        return Activate(ca, config, key.IntermediateCertificate.Length > 0 ? WithIntermediate(root, key) : root, key, now);
    }

    /// <summary>Makes the given root the active root, and the given key the only key. All other roots stay trusted.</summary>
    public static CaRecords Activate(CaState ca, CaConfigurationRecord config, CaRootRecord root, AgentCaRecord key, DateTimeOffset now)
    {
        // The key is found by the text of its root, which may have been stored with the CAs above it.
        key = key with { Certificate = root.RootCert };
        if (key.VaultIssuerId is null)
        {
            // Consul 1.8 finds the key by this ID, and later releases migrate from it.
            var settings = CaSettings.ReadStored(config.Config);
            string id = $"{settings.PrivateKey},{settings.RootCert},{(key.IntermediateCertificate.Length == 0 ? "true" : "false")}";
            key = key with { Id = CaCertificates.Hex(SHA256.HashData(Encoding.UTF8.GetBytes(id))) };
        }

        IReadOnlyList<CaRootRecord> retired = Retire(ca, now);
        root = root with
        {
            Active = true,
            RotatedOutAt = default,
            TrustedUntil = retired.FirstOrDefault(known => known.Id == root.Id)?.TrustedUntil ?? default,
        };
        return new CaRecords(config, Union([root], retired), [key]);
    }

    /// <summary>Removes expired intermediates, and roots that were rotated out twice the leaf TTL ago.</summary>
    /// <param name="kept">The roots that the primary datacenter still lists.</param>
    /// <returns>Null when there is nothing to remove.</returns>
    public static CaRecords? Prune(CaState ca, IReadOnlyList<CaRootRecord> kept, DateTimeOffset now)
    {
        List<CaRootRecord> roots =
        [
            .. ca.Records.Roots
                .Where(root => root.Active
                    || now - root.RotatedOutAt < 2 * ca.Settings.LeafTtl
                    || now < root.TrustedUntil
                    || kept.Any(other => other.Id == root.Id))
                .Select(root => root with { IntermediateCerts = [.. root.IntermediateCerts.Where(IsValid)] }),
        ];
        return Count(roots) == Count(ca.Records.Roots) ? null : ca.Records with { Roots = roots };

        bool IsValid(string pem) =>
            CaCertificates.Parse(pem).Any(certificate => now < new DateTimeOffset(certificate.NotAfter.ToUniversalTime()));
        static int Count(IEnumerable<CaRootRecord> all) => all.Sum(static root => 1 + root.IntermediateCerts.Count);
    }

    /// <summary>
    /// Preserves trust across a snapshot restore, because running agents and proxies keep their certificates. If the snapshot has no mesh
    /// CA, the previous CA is kept. If it has one, the previous roots are added to it as rotated out.
    /// </summary>
    /// <param name="signsForAgents">
    /// Whether this server signs certificates for client agents. If not, roots of another trust domain are of no use and are not kept.
    /// </param>
    /// <returns>Null if the restore has lost nothing, and has not replaced a stored key with one in Vault.</returns>
    public static CaRecords? CarryOver(CaState before, CaState restored, bool signsForAgents, DateTimeOffset now)
    {
        if (!restored.IsInitialized)
        {
            return before.IsInitialized ? before.Records with { Roots = Union(before.Records.Roots, Retire(restored, now)) } : null;
        }

        // Servers erase their files only up to the CA's last change, and that of the restored CA may precede the replaced key.
        bool leavesKey = restored.Key?.VaultIssuerId is not null && before.Records.Keys.Any(static key => key.VaultIssuerId is null);
        CaRecords? unchanged = leavesKey ? restored.Records : null;
        if (!signsForAgents && before.ClusterId != restored.ClusterId)
        {
            return unchanged;
        }

        List<CaRootRecord> roots =
        [
            .. Union(restored.Records.Roots, Retire(before, now)).Select(root => root with
            {
                IntermediateCerts =
                [
                    .. root.IntermediateCerts.Union(
                        before.Roots.FirstOrDefault(own => own.Id == root.Id)?.IntermediateCerts ?? [], StringComparer.Ordinal),
                ],
            }),
        ];
        return CaCertificates.Bundle(roots) == CaCertificates.Bundle(restored.Records.Roots)
            ? unchanged
            : restored.Records with { Roots = roots };
    }

    /// <summary>Makes a new root the active one.</summary>
    /// <param name="crossSigned">The copy of the new root that the active root has signed, or null.</param>
    /// <exception cref="ApiRefusedException">There are too many roots, or peers would refuse the new leaves.</exception>
    public static CaRecords Rotate(
        CaState ca,
        CaConfigurationRecord config,
        CaRootRecord root,
        NewIssuer issuer,
        string? crossSigned,
        bool mustCrossSign,
        DateTimeOffset now)
    {
        if (ca.Roots.Count >= RootsMax)
        {
            throw CaSettings.Invalid($"there are {RootsMax} roots already; wait until old ones are removed");
        }

        // The root may be one that was rotated out, and whose intermediates have signed certificates that are still valid.
        CaRootRecord known = ca.Roots.FirstOrDefault(own => own.Id == root.Id) ?? root;
        IEnumerable<string> intermediates = known.IntermediateCerts.Union(root.IntermediateCerts, StringComparer.Ordinal);
        string? crossSigningError = null;
        if (ca.ActiveRoot is { } previous && previous.Id != root.Id)
        {
            string[] link = crossSigned is null ? [] : [crossSigned];
            crossSigningError = issuer.FindServiceError(previous.RootCert, link, now);
            intermediates = intermediates
                .Except(CaState.CrossSignedOf(known), StringComparer.Ordinal)
                .Concat(crossSigningError is null ? link : []);
        }

        // A fault of the new CA itself is reported first, because forcing the rotation would not help.
        CaRecords next = ActivateNew(ca, config, root with { IntermediateCerts = [.. intermediates] }, issuer, now);
        return mustCrossSign && crossSigningError is not null ? throw CannotCrossSign(crossSigningError) : next;
    }

    public static ApiRefusedException CannotCrossSign(string? cause = null) => ApiRefusedException.Failed(
        (cause is null ? "The current CA Provider does not support cross-signing." : $"The current CA Provider cannot cross-sign: {cause}.")
        + " You can try again with ForceWithoutCrossSigning set, but connections may fail until all proxies have the new root.");

    /// <summary>Creates a root of the built-in provider.</summary>
    /// <exception cref="ApiRefusedException">The key or the certificate of the settings cannot be used.</exception>
    public static NewIssuer CreateRoot(CaSettings settings, string clusterId, IReadOnlyList<TrialNames> trials, DateTimeOffset now)
    {
        CaKey? key = settings.PrivateKey.Length == 0 ? CaKey.Generate(settings) : CaKey.TryImport(settings.PrivateKey);
        if (key is null || !CaKey.IsSupported(key.PublicKey))
        {
            throw CaSettings.Invalid(
                "PrivateKey must be an unencrypted PEM key: ECDSA on P-256, P-384 or P-521, or RSA of 2048 to 8192 bits");
        }

        // Roots are public and all of them are trusted, so the PEM text must not also contain a key or a parent CA.
        string root = settings.RootCert.Length > 0 ? settings.RootCert : CaSigner.CreateRoot(key, clusterId, settings.RootTtl, now);
        if (root.AsSpan().Count("-----BEGIN") != 1 || CaCertificates.Parse(root) is not [var certificate] || !key.Matches(certificate))
        {
            throw CaSettings.Invalid("RootCert must be one PEM certificate, for the key in PrivateKey, without the CAs above it");
        }

        var signer = new CaSigner(certificate, key, clusterId);
        if (now < signer.Lifetime.NotBefore || now >= signer.Lifetime.NotAfter)
        {
            throw CaSettings.Invalid("RootCert has expired or is not valid yet");
        }

        var record = new AgentCaRecord { Certificate = certificate.ExportCertificatePem() + "\n", Key = key.Pem };
        return NewIssuer.Of(record, signer, trials, now);
    }

    /// <summary>Adds the key's intermediate. Earlier ones stay until they expire: servers verify agents' certificates with them.</summary>
    private static CaRootRecord WithIntermediate(CaRootRecord root, AgentCaRecord key) => root with
    {
        IntermediateCerts = [.. root.IntermediateCerts.TakeLast(IntermediatesMax - 1), key.IntermediateCertificate],
        SigningKeyId = CaCertificates.Hex(CaCertificates.KeyId(CaCertificates.Parse(key.IntermediateCertificate)[0])),
    };

    /// <summary>
    /// Returns all roots, marked as rotated out. Each records when its last leaf expires, because the leaf TTL may be lowered later.
    /// </summary>
    private static List<CaRootRecord> Retire(CaState ca, DateTimeOffset now) =>
    [
        .. ca.Roots.Select(root =>
        {
            DateTimeOffset rotatedOut = root.Active || root.RotatedOutAt == default ? now : root.RotatedOutAt;
            bool isOfMesh = ca.Records.Roots.Any(stored => stored.Id == root.Id);
            DateTimeOffset lastLeaf = rotatedOut + (isOfMesh ? ca.Settings.LeafTtl : CaState.AgentTtlMax);
            return root with
            {
                Active = false,
                RotatedOutAt = rotatedOut,
                TrustedUntil = lastLeaf > root.TrustedUntil ? lastLeaf : root.TrustedUntil,
            };
        }),
    ];

    private static List<CaRootRecord> Union(IEnumerable<CaRootRecord> preferred, IEnumerable<CaRootRecord> others) =>
        [.. preferred.UnionBy(others, static root => root.Id, StringComparer.Ordinal)];
}
