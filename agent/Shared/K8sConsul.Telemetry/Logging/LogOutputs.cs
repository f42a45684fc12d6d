using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging;

/// <summary>Where a program's log goes besides its stream: a file and syslog, as configured. Both may change while it runs.</summary>
/// <param name="hub">Gets them, and closes them with itself.</param>
/// <param name="time">For the file's names and age, and syslog's pauses.</param>
/// <param name="logger">Is told when no syslog listens yet.</param>
/// <param name="syslogFormat">What syslog gets of a line; null for the text of the others.</param>
public sealed class LogOutputs(LogHub hub, TimeProvider time, ILogger logger, Func<LogLine, string>? syslogFormat = null)
{
    private LogFileSettings? _fileSettings;
    private RotatingLogFile? _file;
    private SyslogSettings? _syslogSettings;
    private SyslogSink? _syslog;

    /// <summary>From now on; null for none. When one of them cannot be had both stay as they were.</summary>
    /// <returns>Why it cannot; empty when it was done.</returns>
    public string Apply(LogFileSettings? fileSettings, SyslogSettings? syslogSettings)
    {
        string error = string.Empty;
        SyslogSink? syslog = syslogSettings == _syslogSettings ? _syslog : null;
        if (syslogSettings is not null && syslog is null && !SyslogSink.TryCreate(syslogSettings, syslogFormat, time, out syslog, out error))
        {
            return error;
        }

        RotatingLogFile? file = fileSettings == _fileSettings ? _file : null;
        if (fileSettings is not null && file is null && !RotatingLogFile.TryOpen(fileSettings, time, out file, out error))
        {
            if (syslog != _syslog)
            {
                syslog?.Dispose();
            }

            return error;
        }

        Replace(ref _file, file);
        if (Replace(ref _syslog, syslog))
        {
            syslog?.WarnIfAbsent(logger);
        }

        (_fileSettings, _syslogSettings) = (fileSettings, syslogSettings);
        return string.Empty;
    }

    /// <returns>Whether it is another now.</returns>
    private bool Replace<T>(ref T? sink, T? next)
        where T : class, ILogSink, IDisposable
    {
        if (sink == next)
        {
            return false;
        }

        if (sink is { } former)
        {
            hub.Remove(former);
            former.Dispose();
        }

        sink = next;
        if (next is not null)
        {
            hub.Add(next);
        }

        return true;
    }
}
