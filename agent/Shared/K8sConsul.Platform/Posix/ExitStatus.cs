using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Posix;

/// <summary>How a program ended.</summary>
/// <param name="Code">Its exit code, 0 when a signal ended it.</param>
/// <param name="Signal">The signal that ended it, 0 when it exited.</param>
public readonly record struct ExitStatus(int Code, int Signal)
{
    /// <summary>A shell's code for an end by a signal is this and the signal's number.</summary>
    private const int SignalledBase = 128;

    public bool IsSuccess => Code == 0 && Signal == 0;

    /// <summary>The exit code, or 128 and the number of the signal, as a shell tells it.</summary>
    public int ShellCode => Signal == 0 ? Code : SignalledBase + Signal;

    /// <summary>In Go's words: <c>exit status 7</c>, <c>signal: terminated</c>.</summary>
    public override string ToString()
    {
        return Signal == 0 ? string.Create(CultureInfo.InvariantCulture, $"exit status {Code}") : $"signal: {GoSignals.NameOf(Signal)}";
    }

    internal static ExitStatus OfWait(int status) => new((status >> 8) & 0xff, status & 0x7f);
}
