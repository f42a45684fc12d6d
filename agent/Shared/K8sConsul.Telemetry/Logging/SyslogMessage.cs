using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging;

/// <summary><c>&lt;133&gt;Dec  1 01:18:49 consul[1915]: text</c>: what programs tell the syslog of their own machine (RFC 3164, without the host's name).</summary>
internal static class SyslogMessage
{
    /// <summary>A socket takes some 200 KB at once, and daemons cut earlier.</summary>
    public const int BytesMax = 64 * 1024;

    private const int Error = 3;
    private const int Warning = 4;
    private const int Notice = 5;
    private const int Informational = 6;
    private const int Debug = 7;

    /// <param name="facility">Its number.</param>
    /// <param name="level">Severities are one above the level's own name, as Consul's programs have it: INFO is a notice.</param>
    /// <param name="time">In the machine's zone, which syslog takes for granted.</param>
    /// <param name="tag">The program, with its process id.</param>
    /// <param name="text">A line end within it would begin another message.</param>
    public static byte[] Format(int facility, LogLevel level, DateTimeOffset time, string tag, string text)
    {
        string day = time.Day.ToString(CultureInfo.InvariantCulture).PadLeft(2);
        string line = text.TrimEnd('\n').Replace('\n', ' ');
        string message = string.Create(
            CultureInfo.InvariantCulture, $"<{(facility * 8) + SeverityOf(level)}>{time:MMM} {day} {time:HH:mm:ss} {tag}: {line}\n");
        byte[] bytes = Encoding.UTF8.GetBytes(message);
        if (bytes.Length <= BytesMax)
        {
            return bytes;
        }

        int end = BytesMax - 1;
        while ((bytes[end] & 0xC0) == 0x80)
        {
            end--;
        }

        bytes[end] = (byte)'\n';
        return bytes[..(end + 1)];
    }

    private static int SeverityOf(LogLevel level)
    {
        return level switch
        {
            LogLevel.Trace => Debug,
            LogLevel.Debug => Informational,
            LogLevel.Information => Notice,
            LogLevel.Warning => Warning,
            _ => Error,
        };
    }
}
