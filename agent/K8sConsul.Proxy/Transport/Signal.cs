using System.Threading.Tasks.Sources;

namespace K8sConsul.Proxy.Transport;

/// <summary>Is told that something which it polls may have changed.</summary>
internal interface IWakeable
{
    /// <summary>May run the owner's code on this thread, so the caller must not hold a lock that the owner takes.</summary>
    void Wake();
}

/// <summary>
/// Wakes one loop that polls several sources, such as both directions of an exchange. A wake is remembered until the next wait, and the
/// loop must poll before each wait. Unlike <see cref="Timing.WakeSignal"/>, it resumes the loop on the waking thread and allocates nothing.
/// </summary>
internal sealed class Signal : IWakeable, IValueTaskSource, IThreadPoolWorkItem
{
    private const int Running = 0;
    private const int Woken = 1;
    private const int Waiting = 2;

    /// <summary>A loop that always has work gives up its thread after this many turns, so that other sockets are served too.</summary>
    private const int TurnsMax = 64;

    private ManualResetValueTaskSourceCore<bool> _core;
    private int _state;
    private int _turns;

    public void Wake()
    {
        if (Interlocked.Exchange(ref _state, Woken) == Waiting)
        {
            _core.SetResult(true);
        }
    }

    public ValueTask WaitAsync()
    {
        _core.Reset();
        if (Interlocked.CompareExchange(ref _state, Waiting, Running) == Woken)
        {
            if (++_turns < TurnsMax)
            {
                Interlocked.Exchange(ref _state, Running);
                return ValueTask.CompletedTask;
            }

            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        _turns = 0;
        return new ValueTask(this, _core.Version);
    }

    /// <summary>Wakes the loop when the token is cancelled.</summary>
    public CancellationTokenRegistration WakeOn(CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister(static signal => ((Signal)signal!).Wake(), this);

    void IThreadPoolWorkItem.Execute() => _core.SetResult(true);

    void IValueTaskSource.GetResult(short token) => Interlocked.Exchange(ref _state, Running);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, ValueTaskSourceOnCompletedFlags.None);
}
