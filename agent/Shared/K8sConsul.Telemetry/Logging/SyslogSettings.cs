namespace K8sConsul.Logging;

/// <summary>As what a <see cref="SyslogSink"/> speaks, and where.</summary>
/// <param name="Facility">A name of syslog's, in any case: <c>LOCAL0</c>, <c>daemon</c>.</param>
/// <param name="Tag">The program's name in front of each line.</param>
public sealed record SyslogSettings(string Facility, string Tag)
{
    // One list for all, so that equal settings are equal.
    private static readonly IReadOnlyList<string> _usualSockets = ["/dev/log", "/var/run/syslog", "/var/run/log"];

    /// <summary>Where a machine's syslog may listen; the first that does is used.</summary>
    public IReadOnlyList<string> Sockets { get; init; } = _usualSockets;

    /// <summary>With each line, behind the tag.</summary>
    public int ProcessId { get; init; } = Environment.ProcessId;
}
