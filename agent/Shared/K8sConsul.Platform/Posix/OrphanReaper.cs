namespace K8sConsul.Posix;

/// <summary>
/// The duty of process 1, which a program has that a container starts without an init such as tini: processes whose parents have ended become its
/// children, and stay as zombies until it takes their exit status.
/// </summary>
/// <remarks>
/// It looks every second, and leaves the programs that <see cref="Programs"/> started to those who wait for them. It does not wait for the signal
/// SIGCHLD: as soon as a program handles that one as process 1, .NET takes the status of all children, and those who wait for a program get none.
/// </remarks>
public sealed class OrphanReaper : IDisposable
{
    private const int FirstProcess = 1;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly ITimer _timer = TimeProvider.System.CreateTimer(static _ => Programs.ReapOrphans(), state: null, _interval, _interval);

    private OrphanReaper()
    {
    }

    /// <summary>Null when another process has the duty.</summary>
    public static OrphanReaper? StartIfFirst()
    {
        return HostSystem.UsesLinuxCalls && Environment.ProcessId == FirstProcess ? new OrphanReaper() : null;
    }

    public void Dispose()
    {
        _timer.Dispose();
    }
}
