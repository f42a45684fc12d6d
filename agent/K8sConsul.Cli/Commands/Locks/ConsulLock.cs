using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Locks;

/// <param name="SessionName">For people who list sessions.</param>
/// <param name="Timeout">How long to try; null for ever.</param>
/// <param name="MonitorRetries">How often in a row the lock may be unreadable while it is held.</param>
internal sealed record LockSettings(string SessionName, TimeSpan? Timeout, long MonitorRetries)
{
    /// <summary>Gets each error that a waiting contender retries, unless it repeats the previous one.</summary>
    public Action<string>? OnRetry { get; init; }

    /// <summary>Called once when the requests succeed again after such errors.</summary>
    public Action? OnRecovery { get; init; }
}

/// <summary>
/// A lock in the key/value store that is taken, watched and given back. The rules of its kind, <see cref="MutexRule"/> or
/// <see cref="SemaphoreRule"/>, say what the keys mean.
/// </summary>
internal abstract class ConsulLock(PatientClient client, LockSettings settings, TimeProvider time)
{
    /// <summary>Of one read that waits for a change.</summary>
    private static readonly TimeSpan ReadWait = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan MonitorRetryPause = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _standbyRetryPause = TimeSpan.FromSeconds(1);

    private KeptSession? _session;
    private bool _hasEntered;

    /// <summary>
    /// Whether the lock was found taken. From then on errors of the cluster are retried, because nobody else would take over the job.
    /// Before that they end the command, since they may come from a wrong address or datacenter.
    /// </summary>
    private bool _isStandby;

    /// <summary>The error that was reported last; null if no request has failed since the lock was last found taken.</summary>
    private string? _lastError;

    private enum Outcome
    {
        Acquired,
        TimedOut,
        SessionEnded,
    }

    protected string Session => _session?.Id ?? throw new InvalidOperationException("the lock was not acquired");

    /// <summary>What becomes of the session's keys when it ends.</summary>
    protected abstract bool SessionDeletesKeys { get; }

    /// <summary>How long to wait when the lock is free and yet refused.</summary>
    protected abstract TimeSpan RefusalPause { get; }

    /// <returns>False when it was stopped or ran out of time; nothing of ours is left then.</returns>
    /// <exception cref="LockException">The keys are no such lock, or the agent could not be asked.</exception>
    public async Task<bool> AcquireAsync(CancellationToken stop)
    {
        bool isHeld = false;
        try
        {
            isHeld = await ContendAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Nobody waits for the lock any more.
        }
        finally
        {
            if (!isHeld)
            {
                await CloseSessionAsync().ConfigureAwait(false);
            }
        }

        return isHeld;
    }

    /// <summary>Ends when the lock is no longer ours, can no longer be read, or its session may have expired.</summary>
    /// <returns>Why it cannot be read; empty when it was lost.</returns>
    public async Task<string> AwaitLossAsync(CancellationToken released)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(released);
        Task<string> monitor = MonitorAsync(done.Token);
        Task expiry = _session!.AwaitExpiryAsync(done.Token);
        Task first = await FirstTask.WaitAsync([monitor, expiry], CancellationToken.None).ConfigureAwait(false);
        await done.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(monitor, expiry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        released.ThrowIfCancellationRequested();
        return first == monitor ? await monitor.ConfigureAwait(false) : "the session could not be renewed within its TTL";
    }

    private async Task<string> MonitorAsync(CancellationToken released)
    {
        ulong index = 0;
        long retries = settings.MonitorRetries;
        while (true)
        {
            try
            {
                var options = new QueryOptions { RequireConsistent = true, WaitIndex = index, WaitTime = ReadWait };
                (LockView view, index) = await LookAsync(options, released).ConfigureAwait(false);
                if (view.Step != LockStep.Hold)
                {
                    return string.Empty;
                }

                retries = settings.MonitorRetries;
            }
            catch (LockException failure)
            {
                if (retries == 0 || !(failure.MayPass || failure.IsOverload))
                {
                    return failure.Message;
                }

                retries--;
                index = 0;
                await Task.Delay(MonitorRetryPause, time, released).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Gives the lock back, and ends its session. A lock that was lost is none to give back, and no error.</summary>
    /// <exception cref="LockException">The agent could not be asked; the lock is free when the session's time to live is over.</exception>
    public async Task ReleaseAsync()
    {
        try
        {
            await LeaveAsync().ConfigureAwait(false);
        }
        finally
        {
            await CloseSessionAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Removes the key of a lock that was released.</summary>
    /// <returns>False when somebody else uses the lock.</returns>
    /// <exception cref="LockException">The key is no such lock any more, or the agent could not be asked.</exception>
    public abstract Task<bool> TryRemoveAsync();

    /// <summary>Before the first look with each session. It is repeated if it fails.</summary>
    protected abstract ValueTask EnterAsync();

    /// <summary>Reads the keys and judges them.</summary>
    /// <returns>With the index to wait from.</returns>
    protected abstract ValueTask<(LockView View, ulong Index)> LookAsync(QueryOptions options, CancellationToken stop);

    /// <summary>Takes the lock by the write of the last look.</summary>
    /// <returns>False when somebody was faster, or nobody may have it for a while.</returns>
    protected abstract ValueTask<bool> TryTakeAsync(LockWrite write);

    protected abstract ValueTask LeaveAsync();

    /// <summary>Writes are not cancelled: whether they were done would be unknown.</summary>
    protected ValueTask<ConsulReply<T>> SendAsync<T>(string operation, ConsulRequest<T> request)
    {
        return SendAsync(operation, request, TimeSpan.Zero, CancellationToken.None);
    }

    /// <param name="operation">For the message when it fails.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="wait">How long the agent may wait for a change.</param>
    /// <param name="stop">Nobody wants the answer any more.</param>
    protected async ValueTask<ConsulReply<T>> SendAsync<T>(string operation, ConsulRequest<T> request, TimeSpan wait, CancellationToken stop)
    {
        try
        {
            return await client.SendAsync(request, wait, stop).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            throw new LockException(operation, failure);
        }
    }

    protected ValueTask<ConsulReply<bool>> WriteAsync(string operation, LockWrite write)
    {
        return SendAsync(operation, KvApi.Put(write.Key, write.Value, write.Options));
    }

    private async Task<bool> ContendAsync(CancellationToken stop)
    {
        long started = time.GetTimestamp();
        while (true)
        {
            try
            {
                await PrepareSessionAsync(stop).ConfigureAwait(false);
                Outcome outcome = await ContendWithSessionAsync(started, stop).ConfigureAwait(false);
                if (outcome != Outcome.SessionEnded)
                {
                    return outcome == Outcome.Acquired;
                }

                await CloseSessionAsync().ConfigureAwait(false);
            }
            catch (LockException failure) when (_isStandby && (failure.MayPass || failure.IsOverload))
            {
                // A write with an unknown outcome may have taken the lock. The session is kept, so the next look shows that.
                if (failure.Message != _lastError)
                {
                    settings.OnRetry?.Invoke(failure.Message);
                }

                _lastError = failure.Message;
            }

            TimeSpan left = TimeLeft(started);
            if (left <= TimeSpan.Zero)
            {
                return false;
            }

            await Task.Delay(Shorter(_standbyRetryPause, left), time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Opens a session if there is none, or if the present one has ended during an outage.</summary>
    private async Task PrepareSessionAsync(CancellationToken stop)
    {
        if (_session is not null && !await TryRenewAsync(stop).ConfigureAwait(false))
        {
            await CloseSessionAsync().ConfigureAwait(false);
        }

        _session ??= await OpenSessionAsync().ConfigureAwait(false);
        if (!_hasEntered)
        {
            await EnterAsync().ConfigureAwait(false);
            _hasEntered = true;
        }
    }

    private async Task<Outcome> ContendWithSessionAsync(long started, CancellationToken stop)
    {
        ulong index = 0;
        TimeSpan wait = ReadWait;
        bool wasRefused = false;
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            (LockView view, ulong seen) = await LookAsync(new QueryOptions { WaitIndex = index, WaitTime = wait }, stop).ConfigureAwait(false);
            if (view.Step == LockStep.ReplaceSession || _session!.HasEnded)
            {
                return Outcome.SessionEnded;
            }

            bool isFree = view.Step == LockStep.Take;
            bool isDelayed = isFree && wasRefused && RefusalPause > TimeSpan.Zero;
            if (view.Step == LockStep.Hold || (isFree && !isDelayed && await TryTakeAsync(view.Write!).ConfigureAwait(false)))
            {
                // The job must not start with a session that may have ended, or that counts as expired a moment later.
                bool isAlive = !_session.IsOverdue || await TryRenewAsync(stop).ConfigureAwait(false);
                NoteRecovery();
                return isAlive ? Outcome.Acquired : Outcome.SessionEnded;
            }

            _isStandby = true;
            NoteRecovery();
            TimeSpan left = TimeLeft(started);
            if (left <= TimeSpan.Zero)
            {
                return Outcome.TimedOut;
            }

            if (isDelayed)
            {
                // Free, and refused all the same: the servers keep a lock from everybody for a while when its holder's session has ended.
                await Task.Delay(Shorter(RefusalPause, left), time, stop).ConfigureAwait(false);
            }

            // Without an index the agent answers at once.
            index = isFree ? 0 : seen;
            wait = Shorter(ReadWait, left);
            wasRefused = isFree && !isDelayed;
        }
    }

    private void NoteRecovery()
    {
        if (_lastError is not null)
        {
            _lastError = null;
            settings.OnRecovery?.Invoke();
        }
    }

    private TimeSpan TimeLeft(long started) => settings.Timeout is { } limit ? limit - time.GetElapsedTime(started) : TimeSpan.MaxValue;

    private async Task<bool> TryRenewAsync(CancellationToken stop)
    {
        try
        {
            return await _session!.TryRenewAsync(stop).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            throw new LockException("failed to renew session", failure);
        }
    }

    /// <summary>The API counts whole milliseconds, and takes 0 for its default.</summary>
    private static TimeSpan Shorter(TimeSpan usual, TimeSpan left)
    {
        return TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(Math.Min(usual.TotalMilliseconds, left.TotalMilliseconds))));
    }

    private async Task<KeptSession> OpenSessionAsync()
    {
        try
        {
            return await KeptSession.OpenAsync(
                client, new SessionRequest { Name = settings.SessionName, Behavior = SessionDeletesKeys ? "delete" : null }, time).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            throw new LockException("failed to create session", failure);
        }
    }

    private async Task CloseSessionAsync()
    {
        if (_session is not { } session)
        {
            return;
        }

        _session = null;
        _hasEntered = false;
        try
        {
            await session.CloseAsync().ConfigureAwait(false);
        }
        catch (ConsulException)
        {
            // What the caller has to know is whether the lock was given back. The servers end the session when its time to live is over.
        }
    }
}
