using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;
using Microsoft.Extensions.Configuration;

namespace K8sConsul.Extensions.Configuration;

/// <summary>Replaces all its settings at once, so that a reader never sees half of a transaction.</summary>
internal sealed class ConsulConfigurationProvider(ConsulConfigurationSource source, AgentConnection agent)
    : ConfigurationProvider, IDisposable
{
    // Never disposed: the watch holds its token, and it has no timer.
    private readonly CancellationTokenSource _stop = new();
    private Task? _following;
    private string? _invalid;

    /// <exception cref="InvalidOperationException">The source is not optional, and its keys are unreadable, absent or invalid.</exception>
    public override void Load()
    {
        // The watch keeps the settings current, and is their only writer.
        if (_following is not null)
        {
            return;
        }

        Func<CancellationToken, Task<List<KvPair>>> next = NewQuery();
        if (source is { Optional: false, ReloadOnChange: true })
        {
            next = new DataLossGuard(agent, next, ReportLoss).NextAsync;
        }

        try
        {
            // This interface is synchronous. The thread pool keeps the read away from the caller's synchronization context.
            List<KvPair> keys = Task.Run(() => next(_stop.Token), _stop.Token).GetAwaiter().GetResult();
            Data = keys.Count > 0 || source.Optional
                ? Parse(keys)
                : throw new FormatException("there is no such key, or the token may not read it");
        }
        catch (Exception failure) when (failure is ConsulException or FormatException)
        {
            if (!source.Optional)
            {
                throw Explain(failure);
            }

            source.OnError(Explain(failure));
        }

        if (source.ReloadOnChange)
        {
            _following = Task.Run(() => agent.FollowAsync(next, Update, Fail, _stop.Token), _stop.Token);
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        agent.Dispose();
    }

    public override string ToString() => $"Consul {source.Key}";

    private Func<CancellationToken, Task<List<KvPair>>> NewQuery()
    {
        // Stale reads let an application start while the servers have no leader.
        var options = new QueryOptions { AllowStale = true };
        if (!source.IsJson)
        {
            return new FolderQuery(agent, source.Key, options).NextAsync;
        }

        var query = new BlockingQuery<KvPair?>(agent, next => KvApi.Get(source.Key, next), options);
        return async cancellationToken => await query.NextAsync(cancellationToken).ConfigureAwait(false) is { } pair ? [pair] : [];
    }

    private Dictionary<string, string?> Parse(List<KvPair> keys)
    {
        if (!source.IsJson)
        {
            return Settings.FromFolder(source.Key, keys);
        }

        return keys is [KvPair document] ? Settings.FromJson(document) : new(StringComparer.OrdinalIgnoreCase);
    }

    private void Update(List<KvPair> keys)
    {
        Dictionary<string, string?> settings;
        try
        {
            settings = Parse(keys);
            _invalid = null;
        }
        catch (FormatException failure)
        {
            if (failure.Message != _invalid)
            {
                _invalid = failure.Message;
                source.OnError(Explain(failure));
            }

            return;
        }

        if (!Settings.AreEqual(settings, Data))
        {
            Data = settings;
            Notify();
        }
    }

    /// <summary>Options that fail their validation throw here, which must not end the watch.</summary>
    private void Notify()
    {
        try
        {
            OnReload();
        }
        catch (AggregateException failure)
        {
            source.OnError(new InvalidOperationException($"A subscriber to {source.Key} in Consul has failed: {failure.Message}", failure));
        }
    }

    private void Fail(ConsulException failure, int failuresBefore)
    {
        if (failuresBefore == 0)
        {
            source.OnError(Explain(failure));
        }
    }

    private void ReportLoss() => source.OnError(new InvalidOperationException(
        $"The configuration {source.Key} is gone from Consul, which may have lost its data. The last settings stay until it is back."));

    private InvalidOperationException Explain(Exception failure)
    {
        string reason = (failure as ConsulException)?.MessageWithBody ?? failure.Message;
        return new InvalidOperationException($"Cannot load the configuration {source.Key} from Consul: {reason}", failure);
    }
}
