using System.Runtime.InteropServices;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Handlers;

/// <summary>SIGINT and SIGTERM as a token, for a command that has something to finish first. While it lives they have no other effect.</summary>
internal sealed class StopSignals : IDisposable
{
    // Never disposed: it has no timer, and a handler may still run after its registration was disposed.
    private readonly CancellationTokenSource _stop = new();
    private readonly SignalHandler[] _registrations;

    /// <param name="more">Signals that stop the command besides these two.</param>
    public StopSignals(params PosixSignal[] more)
    {
        InheritedSignals.StopIgnoring(PosixSignal.SIGINT, PosixSignal.SIGTERM, InheritedSignals.ChildEnded);
        PosixSignal[] signals = [.. more, PosixSignal.SIGINT, PosixSignal.SIGTERM];
        _registrations = Array.ConvertAll(signals, signal => new SignalHandler(signal, _stop.Cancel));
    }

    public CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        foreach (SignalHandler registration in _registrations)
        {
            registration.Dispose();
        }
    }
}
