using System.Collections.Concurrent;
using K8sConsul.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api.Tokens;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Audit;

/// <summary>The audit log of an agent. No request ever waits for it, neither for an output nor for the lookup of its token.</summary>
internal sealed class AuditLog(AuditSink[] sinks, ITokenResolver tokens, TimeProvider time) : IAgentPart
{
    /// <summary>Requests whose token is being looked up. A further one is logged at once, with its caller only if that is cached.</summary>
    public const int WaitingMax = 256;

    private static readonly TimeSpan _flushTimeout = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<AuditEntry, bool> _waiting = new();

    // The count of the dictionary would take all its locks for each request.
    private int _waitingCount;

    public string Name => "audit log";

    /// <summary>Summed over the sinks.</summary>
    public long LostEvents => sinks.Sum(static sink => sink.LostEvents);

    /// <summary>Also reports the settings that cannot be used.</summary>
    /// <returns>Null if the agent does not audit. Its requests then do none of this work.</returns>
    public static AuditLog? Create(
        AuditConfig config, Stream standardOutput, ITokenResolver tokens, JobBoard jobs, TimeProvider time, ILogger logger)
    {
        if (config.Unusable.Count > 0)
        {
            jobs.Job(JobKinds.Audit).Failed(string.Join("; ", config.Unusable));
        }

        return config.Sinks.Count == 0 ? null : new AuditLog([.. config.Sinks.Select(SinkOf)], tokens, time);

        AuditSink SinkOf(AuditSinkConfig sink) => new(sink, OutputOf(sink), jobs, time, logger);

        IAuditOutput OutputOf(AuditSinkConfig sink) =>
            sink.Path == AuditSinkConfig.StandardOutput ? new AuditStream(standardOutput) : new AuditFile(sink, time);
    }

    /// <summary>Whether a sink takes such a request.</summary>
    public bool Takes(string method, string path) => Array.Exists(sinks, sink => !sink.Excludes(method, path));

    /// <summary>Begins the events of a request. The caller must complete the entry.</summary>
    /// <param name="path">Decoded. Exclusions are compared with it.</param>
    /// <param name="describe">Gives the request and the secret of its token. It is called only if a sink takes the request.</param>
    /// <returns>Null if all sinks exclude the request.</returns>
    public AuditEntry? Begin(string method, string path, Func<(AuditedRequest Request, string Secret)> describe)
    {
        AuditSink[] takers = Array.FindAll(sinks, sink => !sink.Excludes(method, path));
        if (takers.Length == 0)
        {
            return null;
        }

        (AuditedRequest request, string secret) = describe();
        var entry = new AuditEntry(request.Without(secret), takers, time);
        bool mayWait = Volatile.Read(ref _waitingCount) < WaitingMax;
        ValueTask<AuditCaller> lookup = LookUpAsync(secret, mayWait ? _stopping.Token : new CancellationToken(canceled: true));
        if (lookup.IsCompletedSuccessfully)
        {
            entry.Identify(lookup.Result);
        }
        else
        {
            // It cannot fail, and StopAsync ends its work.
            _ = IdentifyLaterAsync(entry, lookup.AsTask());
        }

        return entry;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        Array.ForEach(sinks, static sink => sink.Touch());
        return Task.CompletedTask;
    }

    /// <summary>Writes what is queued, unless an output hangs. Call it when no more requests arrive.</summary>
    public async Task StopAsync()
    {
        foreach (AuditEntry entry in _waiting.Keys)
        {
            entry.Identify(AuditCaller.NotLookedUp);
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(sinks.Select(static sink => LongWork.RunAsync(() => Drain(sink), CancellationToken.None))).ConfigureAwait(false);
    }

    private static void Drain(AuditSink sink)
    {
        sink.Touch();
        sink.Close();
        sink.Flush(_flushTimeout);
    }

    private async ValueTask<AuditCaller> LookUpAsync(string secret, CancellationToken cancellationToken)
    {
        try
        {
            Authorizer? authorizer = await tokens.ResolveAsync(secret, cancellationToken).ConfigureAwait(false);
            return AuditCaller.Of(authorizer);
        }
        catch (Exception)
        {
            // Whatever has failed, the request must be logged, and its events say that the lookup failed.
            return AuditCaller.NotLookedUp;
        }
    }

    private async Task IdentifyLaterAsync(AuditEntry entry, Task<AuditCaller> lookup)
    {
        Interlocked.Increment(ref _waitingCount);
        _waiting[entry] = true;
        entry.Identify(await lookup.ConfigureAwait(false));
        _waiting.TryRemove(entry, out _);
        Interlocked.Decrement(ref _waitingCount);
    }
}
