using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Gossip;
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
/// <param name="members">The members of the LAN pool.</param>
internal sealed class CaPlanner(
    ServerContext server,
    CaSigners signers,
    VaultProvider vault,
    PrimaryCaClient? primary,
    IngressDnsNames ingressNames,
    Func<IEnumerable<Member>> members)
{
    private readonly RotationAttempts _attempts = new(server.Time);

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
            ?? await RotateToBuiltInAsync(ca, config, config.ForceWithoutCrossSigning, cancellationToken).ConfigureAwait(false);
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
            ? await RotateToBuiltInAsync(ca, config, isForced: true, cancellationToken).ConfigureAwait(false)
            : null;
    }

    /// <summary>Creates a new intermediate in Vault. In the primary datacenter, it is below the root that Vault has now.</summary>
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
        CaRootRecord inVault = await vault.ReadRootAsync(ca.Settings, ca.ClusterId, cancellationToken).ConfigureAwait(false)
            ?? throw NotActiveRoot(ca, "restore it, or set the configuration again with ForceWithoutCrossSigning");
        return inVault.Id == root.Id
            ? await AddIntermediateAsync(ca, config, root, cancellationToken).ConfigureAwait(false)
            : await FollowVaultRootAsync(ca, inVault, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Rotates to the root that has become the default issuer of <c>RootPKIPath</c>.</summary>
    /// <remarks>
    /// This is never forced, whatever the stored configuration says. The cross-signature keeps traffic flowing, and it proves that this
    /// Vault has the key of the active root. A Vault that has lost its data must not supply a new root unasked.
    /// </remarks>
    public async ValueTask<CaRecords?> FollowVaultRootAsync(CaState ca, CaRootRecord root, CancellationToken cancellationToken)
    {
        if (ca.Records.Configuration is not { } config)
        {
            return null;
        }

        try
        {
            await RequireReadersAsync(config, cancellationToken).ConfigureAwait(false);
            string? crossSigned = await PrepareRotationAsync(ca, root, isForced: false, cancellationToken).ConfigureAwait(false);
            return await _attempts
                .RunAsync(root.Id, () => RotateToVaultAsync(ca, config, root, crossSigned, isForced: false, cancellationToken))
                .ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            throw NotActiveRoot(ca, "the rotation to it failed: " + refused.Message);
        }
    }

    /// <summary>In a secondary datacenter, creates a key and has the primary's active root sign it.</summary>
    public async ValueTask<CaRecords?> FollowAsync(CaState ca, CaConfigurationRecord config, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(primary);
        CaSettings.RequireSupported(config.Provider);
        await RequireReadersAsync(config, cancellationToken).ConfigureAwait(false);
        CaStatus status = await primary.GetStatusAsync(initialize: true, cancellationToken).ConfigureAwait(false);
        CaRootRecord root =
            MeshRoots.WithoutParents(status.ActiveRoot ?? throw ApiRefusedException.Failed("the primary datacenter has no active root"));
        var settings = CaSettings.ReadStored(config.Config);
        if (config.Provider == CaSettings.VaultProvider)
        {
            var order = new IntermediateOrder(settings, status.ClusterId, root.RootCert, primary.SignIntermediateAsync);
            return await vault.CreateIssuerAsync(order, TrialsFor(ca, root), Follow, cancellationToken).ConfigureAwait(false);
        }

        var key = CaKey.Generate(settings);
        string intermediate = await primary.SignIntermediateAsync(key.CreateSigningRequest(), cancellationToken).ConfigureAwait(false);
        var record = new AgentCaRecord { Certificate = root.RootCert, IntermediateCertificate = intermediate, Key = key.Pem };
        CaSigner signer = CaSigner.TryOpen(record, status.ClusterId)
            ?? throw ApiRefusedException.Failed("the intermediate from the primary datacenter is not for the key of the request");
        return Follow(NewIssuer.Of(record, signer, TrialsFor(ca, root), Now));

        CaRecords Follow(NewIssuer issuer) => CaTransitions.Follow(ca, config, status, root, issuer, Now);
    }

    private static ApiRefusedException NotActiveRoot(CaState ca, string detail) =>
        ApiRefusedException.Failed($"the default issuer of {ca.Settings.Vault.Root.Path} in Vault is not the active root; {detail}");

    /// <summary>Only for another root. Refusing a renewal would not help agents or gateways, and would stop the mesh too.</summary>
    private List<TrialNames> TrialsFor(CaState ca, CaRootRecord root) => root.Id == ca.ActiveRoot?.Id ? [] : TrialsForNewRoot(ca);

    private List<TrialNames> TrialsForNewRoot(CaState ca)
    {
        List<TrialNames> trials = server.Options.SignsForClients ? [TrialNames.OfAgents] : [];

        // No gateway runs before the first root, so its entry is no reason to leave all services without a CA.
        if (ca.IsInitialized)
        {
            trials.AddRange(server.Store.Current.ConfigEntries(ConfigEntryKinds.IngressGateway).Entries
                .OfType<IngressGatewayEntry>()
                .Select(gateway => TrialNames.OfGateway(gateway.Name, ingressNames.Of(gateway)))
                .Where(static names => names.DnsNames.Count > 0));
        }

        return trials;
    }

    /// <summary>Checked before Vault is changed, so that a refused configuration leaves nothing there.</summary>
    private ValueTask RequireReadersAsync(CaConfigurationRecord config, CancellationToken cancellationToken) =>
        server.Formats.RequireReadersAsync(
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

        bool isForced = config.ForceWithoutCrossSigning;
        string? crossSigned = await PrepareRotationAsync(ca, root, isForced, cancellationToken).ConfigureAwait(false);
        return await RotateToVaultAsync(ca, config, root, crossSigned, isForced, cancellationToken).ConfigureAwait(false);
    }

    private Task<CaRecords> AddIntermediateAsync(
        CaState ca, CaConfigurationRecord config, CaRootRecord root, CancellationToken cancellationToken) => vault.CreateIssuerAsync(
            vault.OrderFromRoot(CaSettings.ReadStored(config.Config), config.ClusterId, root.RootCert),
            TrialsFor(ca, root),
            issuer => CaTransitions.ActivateNew(ca, config, root, issuer, Now),
            cancellationToken);

    private Task<CaRecords> RotateToVaultAsync(
        CaState ca, CaConfigurationRecord config, CaRootRecord root, string? crossSigned, bool isForced, CancellationToken cancellationToken)
    {
        return vault.CreateIssuerAsync(
            vault.OrderFromRoot(CaSettings.ReadStored(config.Config), config.ClusterId, root.RootCert),
            TrialsFor(ca, root),
            issuer => CaTransitions.Rotate(ca, config, root, issuer, crossSigned, mustCrossSign: !isForced, Now),
            cancellationToken);
    }

    private async ValueTask<CaRecords> RotateToBuiltInAsync(
        CaState ca, CaConfigurationRecord config, bool isForced, CancellationToken cancellationToken)
    {
        var settings = CaSettings.ReadStored(config.Config);
        NewIssuer issuer = CaTransitions.CreateRoot(settings, config.ClusterId, TrialsForNewRoot(ca), Now);
        CaRootRecord root = CaCertificates.Describe(issuer.Key.Certificate, config.ClusterId);
        string? crossSigned = await PrepareRotationAsync(ca, root, isForced, cancellationToken).ConfigureAwait(false);
        return CaTransitions.Rotate(ca, config, root, issuer, crossSigned, mustCrossSign: !isForced, Now);
    }

    /// <param name="isForced">Whether running proxies may fail because of the rotation.</param>
    /// <returns>The cross-signed copy of the next root, if there is one.</returns>
    private ValueTask<string?> PrepareRotationAsync(CaState ca, CaRootRecord next, bool isForced, CancellationToken cancellationToken)
    {
        if (!isForced)
        {
            OlderProxies.RequireNone(ca, next, members(), server.Store.Current);
        }

        return CrossSignAsync(ca, next, isRequired: !isForced, cancellationToken);
    }

    /// <returns>Null if no cross-signing is needed, or if it is impossible and not required.</returns>
    private async ValueTask<string?> CrossSignAsync(CaState ca, CaRootRecord next, bool isRequired, CancellationToken cancellationToken)
    {
        // A root that was only issued again, with its name and key, needs no cross-signature.
        using X509Certificate2 certificate = CaCertificates.Parse(next.RootCert)[0];
        if (ca.ActiveRoot is not { } previous || CaCertificates.Parse(previous.RootCert).Any(old => MeshRoots.AreSameCa(old, certificate)))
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
            return await signers.Of(ca).CrossSignAsync(certificate, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            return isRequired ? throw CaTransitions.CannotCrossSign(refused.Message) : null;
        }
    }
}
