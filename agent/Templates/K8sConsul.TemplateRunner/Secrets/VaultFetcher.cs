using System.Text.Json.Nodes;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.TemplateRunner.Dependencies;
using K8sConsul.TemplateRunner.Watching;
using K8sConsul.Timing;
using K8sConsul.Vault;
using Microsoft.Extensions.Logging;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>Carries out the steps of <see cref="SecretSchedule"/> for one dependency, one in each call.</summary>
internal abstract partial class VaultFetcher(VaultSource source, Dependency dependency) : IDependencyFetcher
{
    /// <summary>Shorter values, such as <c>1h</c>, would match parts of any message.</summary>
    private const int HiddenLengthMin = 4;

    private VaultData? _data;
    private SecretStep _step;

    /// <summary>The moment from which the step's times count. It is taken before the request, so no lease is overestimated.</summary>
    private DueTime _stepBase = DueTime.After(TimeSpan.Zero, source.Time);

    /// <summary>The generation of the token that got the data.</summary>
    private int _tokenGeneration;

    private bool _isMountKnown;
    private KvMount? _mount;

    protected VaultSource Source => source;

    protected Dependency Dependency => dependency;

    /// <summary>Whether Vault revokes the present data together with the token that got it.</summary>
    protected virtual bool EndsWithToken => false;

    private bool HasLostToken => EndsWithToken && source.Session.TokenGeneration != _tokenGeneration;

    public async ValueTask<FetchAnswer> FetchAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        try
        {
            if (_data is not null)
            {
                await WaitAsync(cancellationToken).ConfigureAwait(false);
                if (await TryRenewAsync(cancellationToken).ConfigureAwait(false))
                {
                    // A renewal changes no data.
                    return new FetchAnswer(_data, request.Index, TimeSpan.Zero);
                }
            }

            // After a failure, the next call gets the secret at once.
            _step = default;
            _stepBase = DueTime.After(TimeSpan.Zero, source.Time);
            _tokenGeneration = source.Session.TokenGeneration;
            (_data, _step) = await GetAsync(cancellationToken).ConfigureAwait(false);
            return new FetchAnswer(_data, request.Index + 1, TimeSpan.Zero);
        }
        catch (VaultException failure)
        {
#pragma warning disable MA0054 // The caught exception may quote a secret.
            throw new DependencyFailedException(HideParameters(failure.Message)) { StatusCode = failure.StatusCode };
#pragma warning restore MA0054
        }
    }

    /// <summary>Reads, writes or issues.</summary>
    protected abstract Task<(VaultData Data, SecretStep Next)> GetAsync(CancellationToken cancellationToken);

    /// <summary>Called only after <see cref="GetAsync"/> has returned a step that renews.</summary>
    protected virtual Task<VaultResponse> RenewAsync(CancellationToken cancellationToken) =>
        throw new InvalidOperationException($"{dependency} has no lease");

    protected JsonObject Parameters() =>
        new(dependency.Parameters.Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    protected void LogWarnings(VaultResponse response)
    {
        foreach (string warning in response.Warnings)
        {
            LogWarning(source.Logger, dependency, dependency.IsHidden ? "Vault sent a warning" : HideParameters(warning));
        }
    }

    /// <returns>Null unless the path is in version 2 of KV.</returns>
    protected async Task<KvMount?> FindKvMountAsync(string path, CancellationToken cancellationToken)
    {
        if (_isMountKnown)
        {
            return _mount;
        }

        VaultResponse? found;
        try
        {
            found = await source.Session.Client.ReadAsync("sys/internal/ui/mounts/" + path, cancellationToken).ConfigureAwait(false);
        }
        catch (VaultException denied) when (denied.IsForbidden)
        {
            // The token has no rights in the mount, or there is none. The request for the secret gives the clearer error.
            return null;
        }

        _isMountKnown = found is not null;
        if (found is not null && found.Data.Text("type") is "kv" or "generic" && found.Data.Member("options").Text("version") == "2")
        {
            _mount = KvMount.Of(found.Data.Text("path"), source.Config.Connection.Namespace);
        }

        return _mount;
    }

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        DueTime due = _stepBase.Plus(_step.Wait);
        while (true)
        {
            Task nextToken = source.Session.NextToken;
            if (due.HasPassed || HasLostToken)
            {
                return;
            }

            await due.WaitAsync([nextToken], cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>False if a new secret is needed.</returns>
    /// <exception cref="VaultException">Vault is unavailable. The renewal is tried again as long as the lease lasts.</exception>
    private async Task<bool> TryRenewAsync(CancellationToken cancellationToken)
    {
        if (!_step.Renews || HasLostToken || _stepBase.Plus(_step.Lease).HasPassed)
        {
            return false;
        }

        var start = DueTime.After(TimeSpan.Zero, source.Time);
        try
        {
            VaultResponse renewed = await RenewAsync(cancellationToken).ConfigureAwait(false);
            _step = source.NewSchedule().AfterRenewal(renewed.Json, _step.Lease);
            _stepBase = start;
            LogRenewed(source.Logger, dependency);
            return true;
        }
        catch (VaultException refused) when (refused.StatusCode is 400 or 403 or 404)
        {
            LogNotRenewed(source.Logger, dependency, dependency.IsHidden ? "Vault refused" : HideParameters(refused.Message));
            return false;
        }
    }

    /// <summary>Vault's messages may quote what was sent.</summary>
    private string HideParameters(string message) => dependency.Parameters.Values
        .Where(static value => value.Length >= HiddenLengthMin)
        .OrderByDescending(static value => value.Length)
        .Aggregate(message, static (text, value) => text.Replace(value, "<hidden>", StringComparison.Ordinal));

    [LoggerMessage(8892, LogLevel.Warning, "(vault) {Dependency}: {Warning}")]
    private static partial void LogWarning(ILogger logger, Dependency dependency, string warning);

    [LoggerMessage(8893, LogLevel.Debug, "(vault) {Dependency}: renewed the lease")]
    private static partial void LogRenewed(ILogger logger, Dependency dependency);

    [LoggerMessage(8894, LogLevel.Warning, "(vault) {Dependency}: the lease cannot be renewed, so the secret is replaced: {Error}")]
    private static partial void LogNotRenewed(ILogger logger, Dependency dependency, string error);
}
