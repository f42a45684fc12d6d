using System.Runtime.InteropServices;
using K8sConsul.Windows;

namespace K8sConsul.Posix;

/// <summary>Takes a signal to this process over from its usual effect, until it is disposed.</summary>
/// <remarks>On Windows, Ctrl-C is SIGINT. For a service, the control <c>stop</c> is SIGTERM and <c>paramchange</c> is SIGHUP.</remarks>
public sealed class SignalHandler : IDisposable
{
    private readonly PosixSignal _signal;
    private readonly Action _handler;
    private readonly PosixSignalRegistration? _registration;

    public SignalHandler(PosixSignal signal, Action handler)
    {
        _signal = signal;
        _handler = handler;
        if (OperatingSystem.IsWindows())
        {
            WindowsService.Subscribe(signal, handler);
            if (signal == PosixSignal.SIGHUP)
            {
                // The runtime raises it when the console is closed. Windows then ends the process, so a reload must not begin.
                return;
            }
        }

        _registration = PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            handler();
        });
    }

    public void Dispose()
    {
        _registration?.Dispose();
        if (OperatingSystem.IsWindows())
        {
            WindowsService.Unsubscribe(_signal, _handler);
        }
    }
}
