using System.Runtime.InteropServices;

namespace K8sConsul.Cli.Commands.Handlers;

/// <summary>SIGINT and SIGTERM as a token, for a command that has something to finish first. While it lives they have no other effect.</summary>
internal sealed class StopSignals : IDisposable
{
    // Never disposed: it has no timer, and a handler may still run after its registration was disposed.
    private readonly CancellationTokenSource _stop = new();
    private readonly PosixSignalRegistration[] _registrations;

    /// <param name="more">Signals that stop the command besides these two.</param>
    public StopSignals(params PosixSignal[] more)
    {
        InheritedSignals.StopIgnoring(PosixSignal.SIGINT, PosixSignal.SIGTERM, InheritedSignals.ChildEnded);
        _registrations = [.. more.Append(PosixSignal.SIGINT).Append(PosixSignal.SIGTERM).Select(signal => PosixSignalRegistration.Create(signal, Stop))];
    }

    public CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
        {
            registration.Dispose();
        }
    }

    private void Stop(PosixSignalContext signal)
    {
        signal.Cancel = true;
        _stop.Cancel();
    }
}
