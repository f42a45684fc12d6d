using System.Text;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The unit of the Debian package.</summary>
internal static class SystemdUnit
{
    public const string Name = "k8s-consul";
    public const string User = "k8s-consul";

    /// <summary>The unit reads no other folder.</summary>
    public const string ConfigFolder = "/etc/k8s-consul";

    /// <summary>The unit's first state directory.</summary>
    public const string DataDirectory = "/var/lib/k8s-consul";

    /// <summary>The unit's second state directory.</summary>
    public const string BackupFolder = "/var/lib/k8s-consul-backups";

    private const int OutputBytesMax = 64 * 1024;

    /// <summary>A little more than the unit's <c>TimeoutStartSec</c>.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(16);

    private static readonly string[] _unitFolders = ["/etc/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"];

    /// <summary>Whether systemd runs this machine, and has the unit.</summary>
    public static bool IsInstalled =>
        Directory.Exists("/run/systemd/system") && _unitFolders.Any(static folder => File.Exists(Path.Combine(folder, Name + ".service")));

    /// <summary>Enables the unit, and returns when its agent runs.</summary>
    /// <param name="restarts">Whether an agent that runs already has outdated files.</param>
    /// <exception cref="CommandFailedException">The agent did not start.</exception>
    public static async Task StartAsync(bool restarts, TimeProvider time, CancellationToken cancellationToken)
    {
        await RunAsync("enable", time, cancellationToken);
        await RunAsync(restarts ? "restart" : "start", time, cancellationToken);
    }

    private static async Task RunAsync(string verb, TimeProvider time, CancellationToken cancellationToken)
    {
        var request = new SpawnRequest(["systemctl", "--no-ask-password", verb, Name]) { Environment = SpawnRequest.OwnEnvironment() };
        string failed = $"\"systemctl {verb} {Name}\" failed";
        try
        {
            CapturedProgram program = await CapturedProgram.RunAsync(request, OutputBytesMax, _timeout, time, cancellationToken);
            if (!program.Status.IsSuccess)
            {
                throw new CommandFailedException($"{failed}: {Encoding.UTF8.GetString(program.Errors).Trim()}");
            }
        }
        catch (SpawnException failure)
        {
            throw new CommandFailedException($"{failed}: {failure.Message}", failure);
        }
    }
}
