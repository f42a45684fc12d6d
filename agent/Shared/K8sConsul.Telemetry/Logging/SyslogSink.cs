using System.Globalization;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging;

/// <summary>
/// Writes to the syslog of the machine. It never waits: a line that syslog does not take is lost and counted, and the next one that
/// it takes is preceded by how many. A syslog that is not there yet, or comes back, is found by the next line.
/// </summary>
public sealed partial class SyslogSink : ILogSink, IDisposable
{
    /// <summary>Between looks for a syslog that is not there.</summary>
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<string> _paths;
    private readonly int _facility;
    private readonly string _tag;
    private readonly Func<LogLine, string>? _format;
    private readonly TimeProvider _time;

    private Socket? _socket;
    private long? _sought;
    private long _untold;

    private SyslogSink(SyslogSettings settings, int facility, Func<LogLine, string>? format, TimeProvider time)
    {
        _paths = settings.Sockets;
        _facility = facility;
        _tag = string.Create(CultureInfo.InvariantCulture, $"{settings.Tag}[{settings.ProcessId}]");
        _format = format;
        _time = time;
    }

    /// <summary>Lines that syslog did not take.</summary>
    public long LostLines { get; private set; }

    /// <summary>Looks for a syslog; where there is none (<see cref="WarnIfAbsent"/>), later lines look again.</summary>
    /// <param name="settings">As what to speak, and where.</param>
    /// <param name="format">What is sent of a line; null for the text of the configuration.</param>
    /// <param name="time">For pauses between looks.</param>
    /// <param name="sink">Null when refused.</param>
    /// <param name="error">Of a facility that is none.</param>
    public static bool TryCreate(
        SyslogSettings settings, Func<LogLine, string>? format, TimeProvider time, out SyslogSink? sink, out string error)
    {
        sink = null;
        error = string.Empty;
        if (OperatingSystem.IsWindows())
        {
            error = "Windows has no syslog; use a log file";
            return false;
        }

        if (!SyslogFacilities.TryParse(settings.Facility, out int facility))
        {
            error = SyslogFacilities.Unknown(settings.Facility);
            return false;
        }

        sink = new SyslogSink(settings, facility, format, time);
        sink.Connect();
        return true;
    }

    /// <summary>Says where it was looked for, when nobody was there.</summary>
    public void WarnIfAbsent(ILogger logger)
    {
        if (_socket is null)
        {
            LogAbsent(logger, _paths);
        }
    }

    void ILogSink.Write(LogLine line, string text)
    {
        if (!Send(line.Level, line.Time, _format?.Invoke(line) ?? text))
        {
            LostLines++;
            _untold++;
        }
    }

    public void Dispose()
    {
        Disconnect();
    }

    private bool Send(LogLevel level, DateTimeOffset time, string text)
    {
        if (_untold > 0)
        {
            string lost = string.Create(CultureInfo.InvariantCulture, $"{_untold} lines of this log were lost: syslog did not take them");
            if (!Send(SyslogMessage.Format(_facility, LogLevel.Warning, time, _tag, lost)))
            {
                return false;
            }

            _untold = 0;
        }

        return Send(SyslogMessage.Format(_facility, level, time, _tag, text));
    }

    private bool Send(byte[] message)
    {
        if (_socket is null)
        {
            Connect();
        }

        // A daemon that was started again has another socket behind the same path, which the second try finds.
        for (int tries = 0; tries < 2 && _socket is not null; tries++)
        {
            int sent = _socket.Send(message, SocketFlags.None, out SocketError error);
            if (sent == message.Length)
            {
                return true;
            }

            if (sent == 0 && error is SocketError.WouldBlock or SocketError.NoBufferSpaceAvailable)
            {
                return false;
            }

            Disconnect();
            Connect();
        }

        return false;
    }

    private void Connect()
    {
        if (_sought is { } sought && _time.GetElapsedTime(sought) < _pause)
        {
            return;
        }

        foreach (string path in _paths)
        {
            _socket = TryConnect(path, SocketType.Dgram) ?? TryConnect(path, SocketType.Stream);
            if (_socket is not null)
            {
                _sought = null;
                return;
            }
        }

        _sought = _time.GetTimestamp();
    }

    private static Socket? TryConnect(string path, SocketType type)
    {
        var socket = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return socket;
        }
        catch (SocketException)
        {
            // Nobody there, or of the other type: the caller looks elsewhere, and says so when nobody is anywhere.
            socket.Dispose();
            return null;
        }
    }

    private void Disconnect()
    {
        _socket?.Dispose();
        _socket = null;
    }

    [LoggerMessage(EventId = 90, Level = LogLevel.Warning, Message = "No syslog listens yet; lines are lost until one does: paths={Paths}")]
    private static partial void LogAbsent(ILogger logger, IReadOnlyList<string> paths);
}
