using System.Text;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;
using K8sConsul.Timing;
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

    /// <summary>The pause after a failed task, in which another instance can take the lock.</summary>
    private static readonly ExponentialBackoff _taskBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly byte[] _identity = Encoding.UTF8.GetBytes(options.Identity);

    /// <summary>Attempts since the lock could last be read.</summary>
    private int _failures;

    /// <summary>Failed tasks since one last ran for as long as the longest pause.</summary>
    private int _taskFailures;

    /// <summary>The session of an ended attempt, while it may still hold the lock. Nobody could lead until it has expired.</summary>
    private string? _unreleased;

    private enum Outcome
    {
        /// <summary>The lock was not acquired or may be lost, or the application stops.</summary>
        Interrupted,
        TaskFinished,
        TaskFailed,
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await CompeteAsync(stoppingToken).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The host logs the exception and stops, but with exit code 0, after which a supervisor does not start it again.
            if (Environment.ExitCode == 0)
            {
                Environment.ExitCode = 1;
            }

            throw;
        }
        finally
        {
            await TryReleaseAsync(isLastTry: true).ConfigureAwait(false);
        }
    }

    private async Task CompeteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            Outcome outcome = await AttemptAsync(stoppingToken).ConfigureAwait(false);
            while (!stoppingToken.IsCancellationRequested && !await TryReleaseAsync(isLastTry: false).ConfigureAwait(false))
            {
                await agent.PauseAsync(_failures++, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (outcome == Outcome.TaskFinished)
            {
                return;
            }

            Task pause = outcome == Outcome.TaskFailed
                ? Task.Delay(_taskBackoff.PauseWithJitter(_taskFailures++, Random.Shared), agent.Time, stoppingToken)
                : agent.PauseAsync(_failures++, stoppingToken);
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<Outcome> AttemptAsync(CancellationToken stoppingToken)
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

                return Outcome.Interrupted;
            }

            return await LeadAsync(session, query, new LeaderTerm(key, held.ModifyIndex), stoppingToken).ConfigureAwait(false);
        }
        finally
        {
            if (session is not null)
            {
                await session.StopRenewingAsync().ConfigureAwait(false);
                _unreleased = session.Id;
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

    private async Task<Outcome> LeadAsync(Session session, BlockingQuery<KvPair?> query, LeaderTerm term, CancellationToken stoppingToken)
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
        long startedAt = agent.Time.GetTimestamp();
        try
        {
            leading.Token.ThrowIfCancellationRequested();
            LogLeading(key, term.FencingToken);
            await task(term, leading.Token).ConfigureAwait(false);
            return leading.IsCancellationRequested ? Outcome.Interrupted : Outcome.TaskFinished;
        }
        catch (OperationCanceledException) when (leading.IsCancellationRequested)
        {
            return Outcome.Interrupted;
        }
        catch (Exception failure) when (options.RetryOnFailure)
        {
            LogTaskFailed(failure, key);
            return Outcome.TaskFailed;
        }
        finally
        {
            if (agent.Time.GetElapsedTime(startedAt) >= _taskBackoff.Longest)
            {
                _taskFailures = 0;
            }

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
    /// <returns>False if the session may still hold the lock.</returns>
    private async Task<bool> TryReleaseAsync(bool isLastTry)
    {
        if (_unreleased is not { } session)
        {
            return true;
        }

        try
        {
            // Not cancellable: this also runs while the application stops. The release changes nothing if the session holds no lock.
            var release = new KvWriteOptions { Release = session, Flags = LockFlags };
            await agent.SendAsync(KvApi.Put(key, ReadOnlyMemory<byte>.Empty, release), CancellationToken.None).ConfigureAwait(false);
            _unreleased = null;
        }
        catch (ConsulException failure)
        {
            LogCannotRelease(_failures == 0 ? LogLevel.Warning : LogLevel.Debug, key, failure.Message);

            // Destroying a session that holds the lock starts the lock delay, so do it only if no later release can be expected.
            if (!isLastTry && failure.StatusCode != 403)
            {
                return false;
            }
        }

        try
        {
            await agent.SendAsync(SessionApi.Destroy(session), CancellationToken.None).ConfigureAwait(false);
            _unreleased = null;
        }
        catch (ConsulException failure)
        {
            LogCannotRelease(LogLevel.Debug, key, failure.Message);
        }

        return _unreleased is null;
    }

    [LoggerMessage(200, LogLevel.Information, "This instance holds the lock {Key}, with the fencing token {FencingToken}")]
    private partial void LogLeading(string key, ulong fencingToken);

    [LoggerMessage(201, LogLevel.Warning, "The lock {Key} may be lost, so the leader's task is cancelled: {Reason}")]
    private partial void LogInDoubt(string key, string? reason);

    [LoggerMessage(EventId = 202, Message = "Cannot compete for the lock {Key}; retrying: {Reason}")]
    private partial void LogCannotCompete(LogLevel level, string key, string reason);

    [LoggerMessage(EventId = 203, Message = "Cannot release the lock {Key}; it may stay held until its session ends: {Reason}")]
    private partial void LogCannotRelease(LogLevel level, string key, string reason);

    [LoggerMessage(204, LogLevel.Error, "The leader's task has failed, so this instance releases the lock {Key} and competes again later")]
    private partial void LogTaskFailed(Exception exception, string key);
}
