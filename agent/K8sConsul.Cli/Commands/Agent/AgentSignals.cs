using System.Runtime.InteropServices;
using System.Threading.Channels;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Agent;

internal enum AgentSignal
{
    Hangup,
    Interrupt,
    Terminated,
    DumpMetrics,
}

/// <summary>The signals of the operating system, one after another.</summary>
internal interface IAgentSignals : IDisposable
{
    ChannelReader<AgentSignal> Arrived { get; }
}

/// <summary>Takes the signals over from their usual effects.</summary>
internal sealed class PosixSignals : IAgentSignals
{
    /// <summary>Signals that arrive faster than they are handled say nothing new.</summary>
    private const int PendingMax = 10;

    private const PosixSignal Usr1 = (PosixSignal)10;

    private readonly Channel<AgentSignal> _arrived = Channel.CreateBounded<AgentSignal>(
        new BoundedChannelOptions(PendingMax) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    private readonly List<SignalHandler> _registrations = [];

    public PosixSignals()
    {
        InheritedSignals.StopIgnoring(PosixSignal.SIGHUP, PosixSignal.SIGINT, PosixSignal.SIGTERM, InheritedSignals.ChildEnded);
        Take(PosixSignal.SIGHUP, AgentSignal.Hangup);
        Take(PosixSignal.SIGINT, AgentSignal.Interrupt);
        Take(PosixSignal.SIGTERM, AgentSignal.Terminated);
        if (HostSystem.UsesLinuxCalls)
        {
            Take(Usr1, AgentSignal.DumpMetrics);
        }
    }

    public ChannelReader<AgentSignal> Arrived => _arrived.Reader;

    public void Dispose()
    {
        foreach (SignalHandler registration in _registrations)
        {
            registration.Dispose();
        }
    }

    private void Take(PosixSignal signal, AgentSignal meaning)
    {
        _registrations.Add(new SignalHandler(signal, () => _arrived.Writer.TryWrite(meaning)));
    }
}
