using System.Globalization;
using System.Net.Sockets;
using K8sConsul.Addresses;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Configuration;

/// <summary>What a configuration asks of the machine it is for.</summary>
public sealed record ConfigHost
{
    private const string LimitsFile = "/proc/self/limits";

    public required INetworkInterfaces Interfaces { get; init; }

    public required string HostName { get; init; }

    /// <summary>The most files the process may have open; null where it is not known.</summary>
    public required long? OpenFilesMax { get; init; }

    public bool IsWindows { get; init; }

    public bool HasUnixSockets { get; init; } = true;

    /// <summary>False where files are only judged, as on a build machine. What this machine lacks is then a warning.</summary>
    public bool RunsAgent { get; init; } = true;

    public static ConfigHost System()
    {
        return new ConfigHost
        {
            Interfaces = new SystemNetworkInterfaces(),
            HostName = HostSystem.HostName,
            OpenFilesMax = ReadOpenFilesMax(),
            IsWindows = OperatingSystem.IsWindows(),
            HasUnixSockets = Socket.OSSupportsUnixDomainSockets,
        };
    }

    /// <summary>Refuses for a reason that another machine may not have. It only warns unless this one <see cref="RunsAgent"/>.</summary>
    internal void Refuse(string reason, ConfigWarnings warnings)
    {
        if (RunsAgent)
        {
            throw new ConfigRefusedException(reason);
        }

        warnings.Add(WarningOf(reason));
    }

    internal static string WarningOf(string reason) => "an agent would not start on this machine: " + reason;

    private static long? ReadOpenFilesMax()
    {
        const string Label = "Max open files";
        if (!File.Exists(LimitsFile))
        {
            return null;
        }

        string? line = HostSystem.ReadLinuxLines(LimitsFile).FirstOrDefault(line => line.StartsWith(Label, StringComparison.Ordinal));
        string? soft = line?[Label.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out long limit) ? limit : null;
    }
}
