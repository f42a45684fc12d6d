namespace K8sConsul.Proxy.Transport;

/// <summary>Lends alarms to short loops. The next loop usually finds the timer armed early enough, and needs no timer operation.</summary>
internal sealed class AlarmPool(TimeProvider time) : IDisposable
{
    private const int SparesMax = 256;

    private readonly Lock _lock = new();
    private readonly Stack<Alarm> _spares = new();
    private bool _isDisposed;

    public Alarm Rent(IWakeable owner)
    {
        Alarm? spare;
        lock (_lock)
        {
            _spares.TryPop(out spare);
        }

        spare?.Assign(owner);
        return spare ?? new Alarm(time, owner);
    }

    /// <summary>The caller must not use the alarm afterwards.</summary>
    public void Return(Alarm alarm)
    {
        alarm.Assign(next: null);
        lock (_lock)
        {
            if (!_isDisposed && _spares.Count < SparesMax)
            {
                _spares.Push(alarm);
                return;
            }
        }

        alarm.Dispose();
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            while (_spares.TryPop(out Alarm? spare))
            {
                spare.Dispose();
            }
        }
    }
}
