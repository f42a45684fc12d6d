using System.Runtime.InteropServices;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>SIGINT and SIGTERM stop a proxy. SIGHUP and SIGUSR1, which scripts send after replacing a file, make it reload.</summary>
internal sealed class ProxySignals : IDisposable
{
    private const PosixSignal LinuxUsr1 = (PosixSignal)10;

    private readonly StopSignals _stop;
    private readonly SignalHandler[] _reloads;
    private volatile Action? _reload;

    public ProxySignals()
    {
        PosixSignal[] reloads = HostSystem.UsesLinuxCalls ? [PosixSignal.SIGHUP, LinuxUsr1] : [PosixSignal.SIGHUP];
        InheritedSignals.StopIgnoring(reloads);
        _stop = new StopSignals();
        _reloads = Array.ConvertAll(reloads, signal => new SignalHandler(signal, () => _reload?.Invoke()));
    }

    public CancellationToken Stop => _stop.Token;

    /// <summary>Earlier signals are dropped, because the proxy has read no file yet.</summary>
    public void OnReload(Action reload) => _reload = reload;

    public void Dispose()
    {
        Array.ForEach(_reloads, static registration => registration.Dispose());
        _stop.Dispose();
    }
}
