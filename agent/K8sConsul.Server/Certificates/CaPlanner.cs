using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.Server.Modules;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>Prepares the next version of the CA: it gets keys and signatures from the providers and from the primary datacenter.</summary>
/// <remarks>
/// Nothing that it does affects signing until <see cref="CaManager"/> stores the result, in one log entry. So a leader may die between any
/// two steps. Each failure is an <see cref="ApiRefusedException"/>.
/// </remarks>
/// <param name="primary">Null in the primary datacenter.</param>
internal sealed class CaPlanner(ServerContext server, CaSigners signers, VaultProvider vault, PrimaryCaClient? primary)
{
    private DateTimeOffset Now => server.Time.GetUtcNow();

    public async ValueTask<CaRecords?> ConfigureAsync(CaState ca, CaConfigurationRecord config, CancellationToken cancellationToken)
    {
        var settings = CaSettings.Parse(config.Provider, config.Config);
        await RequireReadersAsync(config, cancellationToken).ConfigureAwait(false);
        if (primary is not null)
        {
            if (settings.PrivateKey.Length > 0)
            {
                throw CaSettings.Invalid("PrivateKey and RootCert can only be set in the primary datacenter");
            }

            return await TryKeepKeyAsync(ca, config with { ClusterId = ca.ClusterId }, settings, cancellationToken).ConfigureAwait(false)
                ?? await FollowAsync(ca, config, cancellationToken).ConfigureAwait(false);
        }

        (ca, config) = CaTransitions.Inherit(ca, config);
        if (config.Provider == CaSettings.VaultProvider)
        {
            return await ConfigureVaultAsync(ca, config, settings, cancellationToken).ConfigureAwait(false);
        }

        return await TryKeepKeyAsync(ca, config, settings, cancellationToken).ConfigureAwait(false)
            ?? await RotateToBuiltInAsync(ca, config, !config.ForceWithoutCrossSigning, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>In the primary datacenter, replaces a generated root or Vault's intermediate before it expires.</summary>
    /// <returns>Null if no renewal is due.</returns>
    public async ValueTask<CaRecords?> RenewIfDueAsync(CaState ca, CancellationToken cancellationToken)
    {
        if (ca.UsesVault
            && await server.Clock.IsDueAsync(now => CaTransitions.IsIntermediateDue(ca, now), cancellationToken).ConfigureAwait(false))
        {
            return await ReplaceIntermediateAsync(ca, cancellationToken).ConfigureAwait(false);
        }

        return ca.Records.Configuration is { } config
            && await server.Clock.IsDueAsync(now => CaTransitions.IsRootDue(ca, now), cancellationToken).ConfigureAwait(false)
            ? await RotateToBuiltInAsync(ca, config, mustCrossSign: false, cancellationToken).ConfigureAwait(false)
            : null;
    }

    /// <summary>Creates a new intermediate in Vault. In the primary datacenter, the root stays.</summary>
    public async ValueTask<CaRecords?> ReplaceIntermediateAsync(CaState ca, CancellationToken cancellationToken)
    {
        if (ca is not { UsesVault: true, Records.Configuration: { } config, ActiveRoot: { } root })
        {
            return null;
        }

        if (primary is not null)
        {
            return await FollowAsync(ca, config, cancellationToken).ConfigureAwait(false);
        }

        await RequireReadersAsync(config, cancellationToken).ConfigureAwait(false);
        await vault.RequireRootAsync(ca.Settings, root, cancellationToken).ConfigureAwait(false);
        return await AddIntermediateAsync(ca, config, root, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>In a secondary datacenter, creates a key and has the primary's active root sign it.</summary>
    public async ValueTask<CaRecords?> FollowAsync(CaState ca, CaConfigurationRecord config, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(primary);
        CaSettings.RequireSupported(config.Provider);
        await RequireReadersAsync(config, cancellationToken).ConfigureAwait(false);
        CaStatus status = await primary.GetStatusAsync(initialize: true, cancellationToken).ConfigureAwait(false);
        CaRootRecord root = status.ActiveRoot ?? throw ApiRefusedException.Failed("the primary datacenter has no active root");
        var settings = CaSettings.ReadStored(config.Config);
        if (config.Provider == CaSettings.VaultProvider)
        {
            var order = new IntermediateOrder(settings, status.ClusterId, root.RootCert, primary.SignIntermediateAsync);
            return await vault.CreateIssuerAsync(order, Follow, cancellationToken).ConfigureAwait(false);
        }

        var key = CaKey.Generate(settings);
        string intermediate = await primary.SignIntermediateAsync(key.CreateSigningRequest(), cancellationToken).ConfigureAwait(false);
        var record = new AgentCaRecord { Certificate = root.RootCert, IntermediateCertificate = intermediate, Key = key.Pem };
        CaSigner? signer = CaSigner.TryOpen(record, status.ClusterId);
        return signer?.ChainsTo(root.RootCert, [intermediate], Now) == true
            ? CaTransitions.Follow(ca, config, status, root, record, Now)
            : throw ApiRefusedException.Failed("the intermediate from the primary datacenter is not valid for its active root");

        CaRecords Follow(NewIssuer issuer) => CaTransitions.Follow(ca, config, status, root, issuer.Key, Now);
    }

    /// <summary>Checked before Vault is changed, so that a refused configuration leaves nothing there.</summary>
    private ValueTask RequireReadersAsync(CaConfigurationRecord config, CancellationToken cancellationToken) =>
        server.Log.RequireReadersAsync(
            FormatVersions.Max(FormatVersion.ServiceMesh, CaProviders.All.RequiredBy(config.Provider)), cancellationToken);

    /// <returns>Null if the new settings need another key.</returns>
    private async ValueTask<CaRecords?> TryKeepKeyAsync(
        CaState ca, CaConfigurationRecord config, CaSettings settings, CancellationToken cancellationToken)
    {
        if (ca is not { Signing: not null, Key: { } key, ActiveRoot: { } root }
            || config.Provider != ca.Records.Configuration?.Provider
            || !settings.HasSameRoot(ca.Settings))
        {
            return null;
        }

        bool works = !ca.UsesVault
            || (ca.CanSign(Now) && await vault.TryIssuerAsync(settings, ca.ClusterId, key, cancellationToken).ConfigureAwait(false));
        return works ? CaTransitions.Activate(ca, config, root, key, Now) : null;
    }

    /// <summary>The certificate at the root's path decides whether this is a rotation, so a Vault may move without one.</summary>
    private async ValueTask<CaRecords> ConfigureVaultAsync(
        CaState ca, CaConfigurationRecord config, CaSettings settings, CancellationToken cancellationToken)
    {
        CaRootRecord root = await vault.EnsureRootAsync(settings, config.ClusterId, cancellationToken).ConfigureAwait(false);
        if (ca.ActiveRoot is { } active && active.Id == root.Id)
        {
            if (ca.UsesVault && !settings.HasSameRoot(ca.Settings))
            {
                throw CaSettings.Invalid("PrivateKeyType and PrivateKeyBits can only change together with RootPKIPath");
            }

            return await TryKeepKeyAsync(ca, config, settings, cancellationToken).ConfigureAwait(false)
                ?? await AddIntermediateAsync(ca, config, active, cancellationToken).ConfigureAwait(false);
        }

        bool mustCrossSign = !config.ForceWithoutCrossSigning;
        string? crossSigned = await CrossSignAsync(ca, root, mustCrossSign, cancellationToken).ConfigureAwait(false);
        return await vault.CreateIssuerAsync(
            vault.OrderFromRoot(settings, config.ClusterId, root.RootCert),
            issuer => CaTransitions.Rotate(ca, config, root, issuer, crossSigned, mustCrossSign, Now),
            cancellationToken).ConfigureAwait(false);
    }

    private Task<CaRecords> AddIntermediateAsync(
        CaState ca, CaConfigurationRecord config, CaRootRecord root, CancellationToken cancellationToken) => vault.CreateIssuerAsync(
            vault.OrderFromRoot(CaSettings.ReadStored(config.Config), config.ClusterId, root.RootCert),
            issuer => CaTransitions.Activate(ca, config, CaTransitions.WithIntermediate(root, issuer.Key), issuer.Key, Now),
            cancellationToken);

    private async ValueTask<CaRecords> RotateToBuiltInAsync(
        CaState ca, CaConfigurationRecord config, bool mustCrossSign, CancellationToken cancellationToken)
    {
        NewIssuer issuer = CaTransitions.CreateRoot(CaSettings.ReadStored(config.Config), config.ClusterId, Now);
        CaRootRecord root = CaCertificates.Describe(issuer.Key.Certificate, config.ClusterId);
        string? crossSigned = await CrossSignAsync(ca, root, mustCrossSign, cancellationToken).ConfigureAwait(false);
        return CaTransitions.Rotate(ca, config, root, issuer, crossSigned, mustCrossSign, Now);
    }

    /// <returns>Null if no cross-signing is needed, or if it is impossible and not required.</returns>
    private async ValueTask<string?> CrossSignAsync(CaState ca, CaRootRecord next, bool isRequired, CancellationToken cancellationToken)
    {
        if (ca.ActiveRoot is not { } previous || previous.Id == next.Id)
        {
            return null;
        }

        // Vault cross-signs with its root, and so needs no intermediate for it.
        if (!(ca.UsesVault || ca.CanSign(Now)) || ca.Settings.DisableCrossSigning)
        {
            return isRequired ? throw CaTransitions.CannotCrossSign() : null;
        }

        try
        {
            using var certificate = X509Certificate2.CreateFromPem(next.RootCert);
            return await signers.Of(ca).CrossSignAsync(certificate, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            return isRequired ? throw CaTransitions.CannotCrossSign(refused.Message) : null;
        }
    }
}
