using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates;

/// <summary>Makes all changes to the CA, on the leader and one at a time: those that requests ask for, and those that become due.</summary>
/// <remarks>
/// The mesh CA is created at its first use. Servers of earlier releases cannot read its records, so a cluster that never uses the
/// mesh can still go back to them.
/// </remarks>
/// <param name="primaryCa">Null in the primary datacenter.</param>
internal sealed partial class CaManager(
    ServerContext server, CaStateCache states, CaPlanner planner, VaultProvider vault, PrimaryCaClient? primaryCa) : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryIntervalMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryIntervalMax = TimeSpan.FromSeconds(16);

    private readonly ILogger _logger = server.Loggers.CreateLogger<CaManager>();
    private readonly SemaphoreSlim _changing = new(1, 1);

    /// <summary>The last version of the CA that this leader has seen, for <see cref="CarryOverAsync"/>.</summary>
    private volatile CaState? _seen;

    /// <summary>Prevents carrying over a version from an earlier term, which could bring back a root that has been removed since.</summary>
    private volatile bool _isLeading;

    private volatile string? _vaultFailure;
    private volatile ApiRefusedException? _creationFailure;

    /// <summary>Why the leader's last reconcile failed, if the CA uses Vault or is to start with it.</summary>
    public string? VaultFailure => _vaultFailure;

    private DateTimeOffset Now => server.Time.GetUtcNow();

    private MeshOptions Mesh => server.Options.Mesh;

    public void Dispose() => _changing.Dispose();

    /// <summary>Creates the mesh CA unless it exists.</summary>
    /// <exception cref="ApiRefusedException">A server is not upgraded, the configuration is invalid, or the primary refuses.</exception>
    public Task InitializeAsync(CancellationToken cancellationToken)
    {
        ApiRefusedException? earlier = _creationFailure;
        return states.Current.IsInitialized
            ? Task.CompletedTask
            : ChangeAsync(ca => ca.IsInitialized ? default : CreateAsync(ca, earlier, cancellationToken), cancellationToken);
    }

    /// <param name="configure">Builds the next configuration from the stored one, which is null if there is none.</param>
    /// <exception cref="ApiRefusedException">The configuration was refused and has not been applied.</exception>
    public Task ConfigureAsync(Func<CaConfigurationRecord?, CaConfigurationRecord> configure, CancellationToken cancellationToken) =>
        ChangeAsync(
            server.Log, ca => planner.ConfigureAsync(ca, configure(ca.Records.Configuration), cancellationToken), cancellationToken);

    /// <summary>The leader duty: reconciles the CA whenever it changes, and at regular intervals.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        TimeSpan retry = RetryIntervalMin;
        _seen = null;
        Job job = server.Jobs.Job(JobKinds.CaUpkeep);
        try
        {
            while (true)
            {
                using var watches = new WatchSet();
                server.Store.Current.WatchRestore(watches);
                _ = server.Store.Current.CaIndex(watches);
                try
                {
                    CaStatus? primary;
                    using (job.Begin())
                    {
                        primary = await ReconcileAsync(cancellationToken).ConfigureAwait(false);
                    }

                    retry = RetryIntervalMin;
                    _vaultFailure = null;
                    job.Succeeded();
                    await WaitAsync(watches, primary, UntilNextCheck(), cancellationToken).ConfigureAwait(false);
                }
                catch (Exception failure) when (failure is ApiRefusedException or ConsensusException)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    bool isInUse = states.Current.IsInitialized || Mesh.CaConfig.Length > 0;
                    LogFailed(isInUse ? LogLevel.Warning : LogLevel.Debug, failure.Message);
                    job.Record(isInUse ? failure.Message : null);
                    await WaitAsync(watches, primary: null, retry, cancellationToken).ConfigureAwait(false);
                    retry = retry < RetryIntervalMax ? 2 * retry : retry;
                }
            }
        }
        finally
        {
            _isLeading = false;
            _vaultFailure = null;
            server.Jobs.Remove(JobKinds.CaUpkeep);
        }
    }

    /// <summary>Makes all CA changes that are due.</summary>
    /// <returns>In a secondary datacenter, the status of the primary's CA that this reconcile used.</returns>
    public async Task<CaStatus?> ReconcileAsync(CancellationToken cancellationToken)
    {
        _isLeading = true;
        try
        {
            if (primaryCa is null && Mesh is { IsEnabled: true, CaConfig.Length: > 0 })
            {
                await RecordFailureAsync(InitializeAsync(cancellationToken)).ConfigureAwait(false);
            }
        }
        finally
        {
            // Client agents must not wait for an upgrade, a valid configuration or the primary datacenter.
            await ChangeAsync(ca => ReconcileAgentOnlyKeyAsync(ca, cancellationToken), cancellationToken).ConfigureAwait(false);
        }

        CaStatus? primary = null;
        if (primaryCa is null)
        {
            Task renewing = ChangeAsync(ca => planner.RenewIfDueAsync(ca, cancellationToken), cancellationToken);
            await RecordFailureAsync(renewing).ConfigureAwait(false);
        }
        else if (Mesh.IsEnabled)
        {
            bool isNeeded = states.Current.IsInitialized || StartsWithVault();
            primary = await primaryCa.GetStatusAsync(isNeeded, cancellationToken).ConfigureAwait(false);
            Task following = ChangeAsync(ca => FollowIfDueAsync(ca, primary, cancellationToken), cancellationToken);
            await RecordFailureAsync(following).ConfigureAwait(false);
        }

        await ChangeAsync(ca => PruneAsync(ca, primary?.Roots ?? [], cancellationToken), cancellationToken).ConfigureAwait(false);
        await RecordFailureAsync(ReconcileVaultAsync(cancellationToken)).ConfigureAwait(false);
        await RecordFailureAsync(FollowVaultRootAsync(cancellationToken)).ConfigureAwait(false);
        return primary;
    }

    /// <summary>Logs a warning at startup if the CA settings are invalid or have no effect.</summary>
    public void CheckInitialConfiguration()
    {
        if (InitialCaSettings.FindWarning(Mesh, isSecondary: primaryCa is not null, Now) is { } warning)
        {
            LogInitialSettings(warning);
        }
    }

    private CaConfigurationRecord InitialConfiguration() => CaConfigurationJson.FromOptions(Mesh, isSecondary: primaryCa is not null);

    /// <summary>
    /// Callers that have waited for an attempt share its failure. Otherwise each would wait in turn for a Vault that does not respond, and
    /// hold up a configuration that repairs the CA.
    /// </summary>
    /// <param name="earlier">The last failure before the caller began to wait.</param>
    private async ValueTask<CaRecords?> CreateAsync(CaState ca, ApiRefusedException? earlier, CancellationToken cancellationToken)
    {
        if (_creationFailure is { } latest && latest != earlier)
        {
            throw new ApiRefusedException(latest.Status, latest.Message, latest.WithReadMeta) { Code = latest.Code };
        }

        try
        {
            return await planner.ConfigureAsync(ca, InitialConfiguration(), cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            _creationFailure = refused;
            throw;
        }
    }

    private async ValueTask<CaRecords?> FollowIfDueAsync(CaState ca, CaStatus primary, CancellationToken cancellationToken)
    {
        bool isDue = primary.ActiveRoot is not null
            && await server.Clock.IsDueAsync(now => CaTransitions.NeedsIntermediate(ca, primary, now), cancellationToken)
                .ConfigureAwait(false);
        return isDue
            ? await planner.FollowAsync(ca, ca.Records.Configuration ?? InitialConfiguration(), cancellationToken).ConfigureAwait(false)
            : null;
    }

    private async ValueTask<CaRecords?> PruneAsync(CaState ca, IReadOnlyList<CaRootRecord> kept, CancellationToken cancellationToken) =>
        CaTransitions.Prune(ca, kept, Now) is null
            ? null
            : CaTransitions.Prune(ca, kept, await server.Clock.ConfirmedTimeAsync(cancellationToken).ConfigureAwait(false));

    private bool StartsWithVault() =>
        Mesh is { IsEnabled: true, CaProvider: CaSettings.VaultProvider }
        && InitialCaSettings.FindWarning(Mesh, isSecondary: primaryCa is not null, Now) is null;

    /// <summary>Awaits a step that may use Vault, and keeps its failure for <see cref="VaultFailure"/>.</summary>
    private async Task RecordFailureAsync(Task step)
    {
        try
        {
            await step.ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            bool usesVault = states.Current.IsInitialized ? states.Current.UsesVault : Mesh.CaProvider == CaSettings.VaultProvider;
            _vaultFailure = usesVault ? refused.Message : null;
            throw;
        }
    }

    /// <summary>Tries the issuer, and replaces it if Vault has lost it, or a restored snapshot names one that has been deleted.</summary>
    private async Task ReconcileVaultAsync(CancellationToken cancellationToken)
    {
        if (states.Current is not { UsesVault: true, Key: { VaultIssuerId: { } issuerId } key } seen)
        {
            return;
        }

        if (await vault.TryIssuerAsync(seen.Settings, seen.ClusterId, key, cancellationToken).ConfigureAwait(false))
        {
            await vault.CleanUpAsync(seen.Settings, issuerId, server.Clock, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            await ChangeAsync(
                ca => ca.Index == seen.Index ? planner.ReplaceIntermediateAsync(ca, cancellationToken) : default,
                cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Follows a rotation of Vault's own root. A missing root is no failure here, because only a renewal needs it.</summary>
    private async Task FollowVaultRootAsync(CancellationToken cancellationToken)
    {
        if (primaryCa is not null || states.Current is not { UsesVault: true, ActiveRoot: { } active } seen)
        {
            return;
        }

        CaRootRecord? root = await vault.ReadRootAsync(seen.Settings, seen.ClusterId, cancellationToken).ConfigureAwait(false);
        if (root is not null && root.Id != active.Id)
        {
            await ChangeAsync(
                ca => ca.Index == seen.Index ? planner.FollowVaultRootAsync(ca, root, cancellationToken) : default,
                cancellationToken).ConfigureAwait(false);
        }
    }

    private TimeSpan UntilNextCheck()
    {
        // The extra second covers a timer that fires slightly early.
        TimeSpan untilDue = (states.Current.Signing?.Middle - Now + RetryIntervalMin) ?? CheckInterval;
        return untilDue > TimeSpan.Zero && untilDue < CheckInterval ? untilDue : CheckInterval;
    }

    /// <summary>Ensures that an agent-only key exists while client agents need one, and removes it once the mesh CA can sign.</summary>
    private async ValueTask<CaRecords?> ReconcileAgentOnlyKeyAsync(CaState ca, CancellationToken cancellationToken)
    {
        if (ca.CanSign(Now))
        {
            return ca is { AgentOnlyKey: not null, Records.Configuration: { } config, ActiveRoot: { } root, Key: { } key }
                ? CaTransitions.Activate(ca, config, root, key, Now)
                : null;
        }

        // With Vault, client agents wait for it too: the purpose of that provider is that no key is stored.
        bool waitsForVault = ca.IsInitialized ? ca.UsesVault && ca.Settings.Vault.FindError() is null : StartsWithVault();
        bool isDue = ca.AgentOnlySigner is not { } signer
            || await server.Clock.IsDueAsync(now => now >= signer.Lifetime.Middle, cancellationToken).ConfigureAwait(false);
        if (server.Options.SignsForClients && !waitsForVault && isDue)
        {
            await server.LeaderLog.ApplyAsync(new AgentCaCommand(CaTransitions.CreateAgentOnlyKey(Uuid.Create(), Now))).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Makes a change that has no input from a caller.</summary>
    private Task ChangeAsync(Func<CaState, ValueTask<CaRecords?>> change, CancellationToken cancellationToken) =>
        ChangeAsync(server.LeaderLog, change, cancellationToken);

    /// <param name="change">Returns the next version, or null for no change.</param>
    private async Task ChangeAsync(ICommandLog log, Func<CaState, ValueTask<CaRecords?>> change, CancellationToken cancellationToken)
    {
        await _changing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // The compare-and-set fails after a restore, and on a new leader that had not yet applied its predecessor's entries.
            CaState ca;
            do
            {
                cancellationToken.ThrowIfCancellationRequested();
                ca = await CarryOverAsync().ConfigureAwait(false);
            }
            while (await change(ca).ConfigureAwait(false) is { } next && !await TryStoreAsync(log, ca, next).ConfigureAwait(false));

            await CarryOverAsync().ConfigureAwait(false);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Puts back what a snapshot restore has removed since the last call.</summary>
    /// <returns>The current version.</returns>
    private async Task<CaState> CarryOverAsync()
    {
        CaState ca = states.Current;
        if (_isLeading && _seen is { } before && before.Restores != ca.Restores)
        {
            while (CaTransitions.CarryOver(before, ca, server.Options.SignsForClients, Now) is { } next
                && !await TryStoreAsync(server.LeaderLog, ca, next).ConfigureAwait(false))
            {
                ca = states.Current;
            }

            if (!before.IsInitialized && !ca.IsInitialized)
            {
                foreach (AgentCaRecord lost in before.Records.Keys
                    .Where(key => key.IsAgentOnly && ca.Records.Keys.All(k => k.Id != key.Id)))
                {
                    await server.LeaderLog.ApplyAsync(new AgentCaCommand(lost)).ConfigureAwait(false);
                }
            }

            ca = states.Current;
        }

        _seen = ca;
        return ca;
    }

    private async Task<bool> TryStoreAsync(ICommandLog log, CaState ca, CaRecords next)
    {
        ApplyOutcome outcome = await log.ApplyAsync(new CaSetCommand(next, ca.Index)).ConfigureAwait(false);
        if (outcome.Result.Succeeded && states.Current is { ActiveRoot: { } root } stored)
        {
            LogChanged(stored.ClusterId, root.Id, root.SigningKeyId, stored.Roots.Count);
            if (root.Id != ca.ActiveRoot?.Id && MeshRoots.HasParent(root))
            {
                LogRootHasParent(OlderProxies.Advice);
            }
        }

        return outcome.Result.Succeeded;
    }

    private async Task WaitAsync(WatchSet watches, CaStatus? primary, TimeSpan longest, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task timer = Task.Delay(longest, server.Time, stop.Token);
        Task remote = primary is null || primaryCa is null ? timer : primaryCa.WaitForChangeAsync(primary, stop.Token);
        Task first = await FirstTask.WaitAsync([watches.Signalled, timer, remote], CancellationToken.None).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await remote.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    [LoggerMessage(1171, LogLevel.Information, "CA updated: cluster_id={ClusterId} root={Root} signing_key_id={KeyId} roots={Roots}")]
    private partial void LogChanged(string clusterId, string root, string keyId, int roots);

    [LoggerMessage(EventId = 1172, Message = "cannot update the CA, will retry: error={Error}")]
    private partial void LogFailed(LogLevel level, string error);

    [LoggerMessage(1173, LogLevel.Warning, "{Warning}")]
    private partial void LogInitialSettings(string warning);

    [LoggerMessage(1178, LogLevel.Warning, "the new root of the mesh is not self-signed, which older proxies cannot use; {Advice}")]
    private partial void LogRootHasParent(string advice);
}
