using System.Text;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Extensions.Leadership;

/// <summary>Competes for a lock, and runs a task while it holds it. Each attempt has a session of its own.</summary>
internal sealed partial class LeaderElection(
    string key,
    LeaderElectionOptions options,
    Func<LeaderTerm, CancellationToken, Task> task,
    AgentConnection agent,
    ILogger<LeaderElection> logger) : BackgroundService
{
    /// <summary>Consul's clients mark a lock with these flags, and refuse a key that has others.</summary>
    private const ulong LockFlags = 0x2ddccbc058a50c18;

    /// <summary>The end of a lock delay changes no key, so it cannot be watched.</summary>
    private static readonly TimeSpan _lockDelayPoll = TimeSpan.FromSeconds(1);

    private readonly byte[] _identity = Encoding.UTF8.GetBytes(options.Identity);

    /// <summary>Attempts since the lock could last be read.</summary>
    private int _failures;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested && !await AttemptAsync(stoppingToken).ConfigureAwait(false))
        {
            await agent.PauseAsync(_failures++, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>Whether the task has finished its work.</returns>
    private async Task<bool> AttemptAsync(CancellationToken stoppingToken)
    {
        Session? session = null;
        try
        {
            var query = new BlockingQuery<KvPair?>(agent, next => KvApi.Get(key, next), QueryOptions.None);
            KvPair held;
            try
            {
                session = await Session.CreateAsync($"leader election for {key}", options, agent, stoppingToken).ConfigureAwait(false);
                held = await AcquireAsync(session, query, stoppingToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
            {
                if (!stoppingToken.IsCancellationRequested)
                {
                    string reason = session?.Reason ?? (failure as ConsulException)?.MessageWithBody ?? failure.Message;
                    LogCannotCompete(_failures == 0 ? LogLevel.Warning : LogLevel.Debug, key, reason);
                }

                return false;
            }

            return await LeadAsync(session, query, new LeaderTerm(key, held.ModifyIndex), stoppingToken).ConfigureAwait(false);
        }
        finally
        {
            if (session is not null)
            {
                await ReleaseAsync(session).ConfigureAwait(false);
            }
        }
    }

    /// <returns>The key, once a read has shown that the session holds it.</returns>
    private async Task<KvPair> AcquireAsync(Session session, BlockingQuery<KvPair?> query, CancellationToken stoppingToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, session.InDoubt);
        var acquire = new KvWriteOptions { Acquire = session.Id, Flags = LockFlags };
        while (true)
        {
            KvPair? pair = await query.NextAsync(waiting.Token).ConfigureAwait(false);
            if (pair is { Flags: not LockFlags })
            {
                throw new ConsulException("the key exists and is not a lock, so it is left unchanged");
            }

            if (pair?.Session == session.Id)
            {
                _failures = 0;
                return pair;
            }

            if (string.IsNullOrEmpty(pair?.Session))
            {
                if (!(await agent.SendAsync(KvApi.Put(key, _identity, acquire), waiting.Token).ConfigureAwait(false)).Value)
                {
                    await Task.Delay(_lockDelayPoll, agent.Time, waiting.Token).ConfigureAwait(false);
                }

                query.Reset();
            }
            else
            {
                _failures = 0;
            }
        }
    }

    private async Task<bool> LeadAsync(Session session, BlockingQuery<KvPair?> query, LeaderTerm term, CancellationToken stoppingToken)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        using var watching = new CancellationTokenSource();
        using CancellationTokenRegistration onDoubt = session.InDoubt.Register(() =>
        {
            // In this order, because a logger can block: the console's does while nobody reads the output.
            _ = leading.CancelAsync();
            LogInDoubt(key, session.Reason);
        });
        Task watch = WatchAsync(session, query, watching.Token);
        try
        {
            leading.Token.ThrowIfCancellationRequested();
            LogLeading(key, term.FencingToken);
            await task(term, leading.Token).ConfigureAwait(false);
            return !leading.IsCancellationRequested;
        }
        catch (OperationCanceledException) when (leading.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            await watching.CancelAsync().ConfigureAwait(false);
            await watch.ConfigureAwait(false);
        }
    }

    private async Task WatchAsync(Session session, BlockingQuery<KvPair?> query, CancellationToken cancellationToken)
    {
        try
        {
            KvPair? pair;
            do
            {
                pair = await query.NextAsync(cancellationToken).ConfigureAwait(false);
            }
            while (pair?.Session == session.Id);

            session.Doubt("the session no longer holds the key");
        }
        catch (ConsulException failure)
        {
            session.Doubt($"the key cannot be read: {failure.MessageWithBody}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The term has ended.
        }
    }

    /// <summary>Called only after the task has ended. A released lock has no lock delay, so the next leader starts at once.</summary>
    private async Task ReleaseAsync(Session session)
    {
        await session.StopRenewingAsync().ConfigureAwait(false);
        try
        {
            // Not cancellable: this also runs while the application stops. The release changes nothing if the session holds no lock.
            var release = new KvWriteOptions { Release = session.Id, Flags = LockFlags };
            await agent.SendAsync(KvApi.Put(key, ReadOnlyMemory<byte>.Empty, release), CancellationToken.None).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            LogCannotRelease(_failures == 0 ? LogLevel.Warning : LogLevel.Debug, key, failure.Message);
        }

        try
        {
            await agent.SendAsync(SessionApi.Destroy(session.Id), CancellationToken.None).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            LogCannotRelease(LogLevel.Debug, key, failure.Message);
        }
    }

    [LoggerMessage(200, LogLevel.Information, "This instance holds the lock {Key}, with the fencing token {FencingToken}")]
    private partial void LogLeading(string key, ulong fencingToken);

    [LoggerMessage(201, LogLevel.Warning, "The lock {Key} may be lost, so the leader's task is cancelled: {Reason}")]
    private partial void LogInDoubt(string key, string? reason);

    [LoggerMessage(EventId = 202, Message = "Cannot compete for the lock {Key}; retrying: {Reason}")]
    private partial void LogCannotCompete(LogLevel level, string key, string reason);

    [LoggerMessage(EventId = 203, Message = "Cannot release the lock {Key}; it stays held until its session ends: {Reason}")]
    private partial void LogCannotRelease(LogLevel level, string key, string reason);
}
