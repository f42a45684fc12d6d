namespace K8sConsul.Logging;

/// <summary>The names of syslog's facilities (RFC 5424, section 6.2.1).</summary>
public static class SyslogFacilities
{
    private static readonly string[] _names =
    [
        "KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP",
    ];

    private const string Local = "LOCAL";
    private const int FirstLocal = 16;
    private const int LocalCount = 8;

    /// <param name="name">In any case.</param>
    /// <param name="number">As the priority of a message holds it.</param>
    public static bool TryParse(string name, out int number)
    {
        number = Array.FindIndex(_names, known => known.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (number < 0 && name.Length == Local.Length + 1 && name.StartsWith(Local, StringComparison.OrdinalIgnoreCase)
            && name[^1] - '0' is >= 0 and < LocalCount and int local)
        {
            number = FirstLocal + local;
        }

        return number >= 0;
    }

    public static string Unknown(string name)
    {
        return $"invalid syslog facility: {name}. Valid facilities are: [{string.Join(' ', _names)} {Local}0 to {Local}{LocalCount - 1}]";
    }
}
