using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Server.Clocks;
using K8sConsul.State.Records;
using K8sConsul.Vault;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Creates and removes the CA's roots and issuers in Vault. Each failure is an <see cref="ApiRefusedException"/>.</summary>
/// <remarks>It never unmounts a path, and deletes only keys that it has named itself, and their issuers.</remarks>
internal sealed partial class VaultProvider(VaultClients clients, VaultMonitor monitor, TimeProvider time, ILogger<VaultProvider> logger)
{
    /// <summary>A younger key without an issuer may belong to a renewal that is still running.</summary>
    private static readonly TimeSpan AbandonedKeyAge = TimeSpan.FromHours(1);

    private DateTimeOffset Now => time.GetUtcNow();

    public static VaultPki RootPki(VaultClient client, CaSettings settings) => settings.Vault.Root.Path.Length > 0
        ? new VaultPki(client, settings.Vault.Root)
        : throw CaSettings.Invalid(CaSettings.RootPathMissing);

    /// <summary>Returns the CA at the root's path, which is mounted and generated if necessary.</summary>
    /// <remarks>That CA may itself be an intermediate. The CAs above it, which Vault has in <c>ca_chain</c>, are never read.</remarks>
    public async Task<CaRootRecord> EnsureRootAsync(CaSettings settings, string clusterId, CancellationToken cancellationToken)
    {
        VaultPki pki = RootPki(clients.For(settings.Vault), settings);
        X509Certificate2? root = await pki.MountAsync(settings.RootTtl, cancellationToken).ConfigureAwait(false);
        if (root is null)
        {
            // It is read again, because the first root stays the default if a deposed leader generates one too.
            await pki.GenerateRootAsync(settings, clusterId, cancellationToken).ConfigureAwait(false);
            root = await pki.ReadCaAsync(cancellationToken).ConfigureAwait(false);
        }

        return Describe(root, clusterId);
    }

    /// <returns>The default issuer at the root's path, or null if there is none.</returns>
    public async Task<CaRootRecord?> ReadRootAsync(CaSettings settings, string clusterId, CancellationToken cancellationToken)
    {
        VaultPki pki = RootPki(clients.For(settings.Vault), settings);
        using X509Certificate2? root = await pki.ReadCaAsync(cancellationToken).ConfigureAwait(false);
        return root is null ? null : Describe(root, clusterId);
    }

    public IntermediateOrder OrderFromRoot(CaSettings settings, string clusterId, string root)
    {
        var signer = new VaultSigner(clients.For(settings.Vault), settings, clusterId, root, issuer: null, time);
        return new IntermediateOrder(
            settings,
            clusterId,
            root,
            (request, cancellationToken) => signer.SignIntermediateAsync(KeyOf(request), request, cancellationToken).AsTask());
    }

    /// <summary>Creates an issuer, and signs trial leaves with it. If a step fails, it deletes what it has created.</summary>
    /// <param name="activate">Computes the next version of the CA. It may refuse the issuer.</param>
    public async Task<CaRecords> CreateIssuerAsync(
        IntermediateOrder order, IReadOnlyList<TrialNames> trials, Func<NewIssuer, CaRecords> activate, CancellationToken cancellationToken)
    {
        CaSettings settings = order.Settings;
        var pki = new VaultPki(clients.For(settings.Vault), settings.Vault.Intermediate);
        await pki.MountAsync(settings.RootTtl, cancellationToken).ConfigureAwait(false);
        await pki.WriteRoleAsync(cancellationToken).ConfigureAwait(false);
        (string keyId, byte[] request) =
            await pki.GenerateKeyAsync(settings, VaultKeyName.Create(Now), cancellationToken).ConfigureAwait(false);
        string? issuerId = null;
        try
        {
            string intermediate = await order.SignAsync(request, cancellationToken).ConfigureAwait(false);
            RequireUsefulLifetime(intermediate);
            issuerId = await pki.ImportAsync(intermediate, keyId, cancellationToken).ConfigureAwait(false);
            await pki.AllowShortLeavesAsync(issuerId, cancellationToken).ConfigureAwait(false);
            var key = new AgentCaRecord
            {
                Id = AgentCaRecord.VaultPrefix + issuerId,
                Certificate = order.Root,
                IntermediateCertificate = intermediate,
            };
            VaultSigner signer = SignerOf(settings, order.ClusterId, key);
            string trustDomain = CaSigner.TrustDomainOf(order.ClusterId);
            string ofService = await signer.SignLeafAsync(LeafProfile.Probe(trustDomain), cancellationToken).ConfigureAwait(false);
            List<(TrialNames Names, string Leaf)> further = [];
            foreach (TrialNames names in trials)
            {
                further.Add((names, await signer.SignLeafAsync(names.ToProbe(trustDomain), cancellationToken).ConfigureAwait(false)));
            }

            return activate(new NewIssuer(key, ofService, further));
        }
        catch (ApiRefusedException)
        {
            await DiscardAsync(pki, issuerId, keyId, cancellationToken).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Signs a leaf with a stored issuer, to show that the settings, the token's policies and the role allow it.</summary>
    /// <returns>False if the mount does not have the issuer.</returns>
    public async Task<bool> TryIssuerAsync(CaSettings settings, string clusterId, AgentCaRecord key, CancellationToken cancellationToken)
    {
        var pki = new VaultPki(clients.For(settings.Vault), settings.Vault.Intermediate);
        IReadOnlyList<string> issuers = await pki.ListIssuersAsync(cancellationToken).ConfigureAwait(false);
        if (key.VaultIssuerId is not { } issuerId || !issuers.Contains(issuerId, StringComparer.Ordinal))
        {
            return false;
        }

        try
        {
            await ProbeAsync(settings, clusterId, key, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException)
        {
            // The role may have been changed or deleted. Any other cause fails again.
            await pki.WriteRoleAsync(cancellationToken).ConfigureAwait(false);
            await ProbeAsync(settings, clusterId, key, cancellationToken).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Deletes our expired and abandoned keys. If an earlier issuer of ours is the default, the stored one replaces it.</summary>
    /// <remarks>A replaced issuer stays until it expires, because a restored snapshot may name it. A failure is only logged.</remarks>
    public async Task CleanUpAsync(CaSettings settings, string currentIssuerId, ClockGuard clock, CancellationToken cancellationToken)
    {
        var pki = new VaultPki(clients.For(settings.Vault), settings.Vault.Intermediate);
        try
        {
            Dictionary<string, string> keys = await pki.ListKeysAsync(cancellationToken).ConfigureAwait(false);
            IReadOnlyList<string> issuers = await pki.ListIssuersAsync(cancellationToken).ConfigureAwait(false);
            string defaultId = await pki.ReadDefaultIssuerAsync(cancellationToken).ConfigureAwait(false);
            var unused = keys.Keys.ToHashSet(StringComparer.Ordinal);
            foreach (string issuerId in issuers.Take(VaultPki.IssuersMax))
            {
                (string keyId, Lifetime lifetime) = await pki.ReadIssuerAsync(issuerId, cancellationToken).ConfigureAwait(false);
                unused.Remove(keyId);
                if (issuerId == currentIssuerId || VaultKeyName.CreationTimeOf(keys.GetValueOrDefault(keyId, string.Empty)) is null)
                {
                    continue;
                }

                if (issuerId == defaultId)
                {
                    await pki.SetDefaultIssuerAsync(currentIssuerId, cancellationToken).ConfigureAwait(false);
                }

                if (await clock.IsDueAsync(now => now > lifetime.NotAfter, cancellationToken).ConfigureAwait(false))
                {
                    await DiscardAsync(pki, issuerId, keyId, cancellationToken).ConfigureAwait(false);
                }
            }

            foreach (string keyId in unused.Where(id => IsAbandoned(keys[id], Now)).Take(VaultPki.IssuersMax))
            {
                if (await clock.IsDueAsync(now => IsAbandoned(keys[keyId], now), cancellationToken).ConfigureAwait(false))
                {
                    await DiscardAsync(pki, issuerId: null, keyId, cancellationToken).ConfigureAwait(false);
                }
            }
        }
        catch (ApiRefusedException refused)
        {
            LogNotCleanedUp(refused.Message);
        }
    }

    private static CaRootRecord Describe(X509Certificate2? root, string clusterId) => root is not null && CaKey.IsSupported(root.PublicKey)
        ? CaCertificates.Describe(root.ExportCertificatePem() + "\n", clusterId) with { Name = "Vault CA Root Cert" }
        : throw CaSettings.Invalid("RootPKIPath needs a default issuer with an ECDSA key, or an RSA key of 2048 to 8192 bits");

    private static PublicKey KeyOf(byte[] signingRequest)
    {
        try
        {
            return CertificateRequest.LoadSigningRequest(signingRequest, HashAlgorithmName.SHA256).PublicKey;
        }
        catch (Exception failure) when (failure is CryptographicException or NotSupportedException)
        {
            throw ApiRefusedException.Failed("Vault returned a damaged signing request");
        }
    }

    private static bool IsAbandoned(string keyName, DateTimeOffset now) => now - VaultKeyName.CreationTimeOf(keyName) > AbandonedKeyAge;

    /// <summary>An intermediate that is due from the start would be renewed in a loop.</summary>
    private void RequireUsefulLifetime(string intermediate)
    {
        if (CaCertificates.Parse(intermediate) is not [var certificate] || Now >= Lifetime.Of(certificate).Middle)
        {
            throw ApiRefusedException.Failed(
                "the new intermediate is already due for renewal; check the clocks, and max_lease_ttl of RootPKIPath");
        }
    }

    private ValueTask<string> ProbeAsync(CaSettings settings, string clusterId, AgentCaRecord key, CancellationToken cancellationToken) =>
        SignerOf(settings, clusterId, key).SignLeafAsync(LeafProfile.Probe(CaSigner.TrustDomainOf(clusterId)), cancellationToken);

    private VaultSigner SignerOf(CaSettings settings, string clusterId, AgentCaRecord key) =>
        new(clients.For(settings.Vault), settings, clusterId, key.Certificate, key, time)
        {
            Report = refusal => monitor.ReportSigning(settings.Vault, refusal),
        };

    /// <summary>What cannot be deleted now is left to a later <see cref="CleanUpAsync"/>.</summary>
    private async Task DiscardAsync(VaultPki pki, string? issuerId, string keyId, CancellationToken cancellationToken)
    {
        try
        {
            if (issuerId is not null)
            {
                await pki.DeleteIssuerAsync(issuerId, cancellationToken).ConfigureAwait(false);
            }

            await pki.DeleteKeyAsync(keyId, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            LogNotCleanedUp(refused.Message);
        }
    }

    [LoggerMessage(1174, LogLevel.Warning, "cannot remove unused keys of the CA from Vault: error={Error}")]
    private partial void LogNotCleanedUp(string error);
}
