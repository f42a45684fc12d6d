using System.Diagnostics;

namespace K8sConsul.Chart.Tests;

/// <summary>The real Helm, from the folder that K8SCONSUL_TESTBED names or the PATH. Where there is none a test is skipped with the reason; with CI=true that is a failure.</summary>
internal static class Helm
{
    /// <summary>Runs <c>helm</c> with arguments.</summary>
    /// <returns>What it printed.</returns>
    /// <exception cref="HelmException">It refused, with its reason.</exception>
    public static string Run(params IEnumerable<string> arguments)
    {
        using Process helm = Process.Start(new ProcessStartInfo(Find(), arguments) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false })!;
        Task<string> error = helm.StandardError.ReadToEndAsync();
        string output = helm.StandardOutput.ReadToEnd();
        helm.WaitForExit();
        return helm.ExitCode == 0 ? output : throw new HelmException(error.GetAwaiter().GetResult());
    }

    private static string Find()
    {
        string? testbed = Environment.GetEnvironmentVariable("K8SCONSUL_TESTBED");
        string[] folders =
        [
            .. testbed is null ? (string[])[] : [Path.Combine(testbed, "bin")],
            .. (Environment.GetEnvironmentVariable("PATH") ?? string.Empty).Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries),
        ];
        if (Array.Find(folders, folder => File.Exists(Path.Combine(folder, "helm"))) is { } found)
        {
            return Path.Combine(found, "helm");
        }

        const string Reason = "helm is absent: neither below K8SCONSUL_TESTBED nor on the PATH";
        Testbed.Absent(Reason);
        throw new UnreachableException();
    }
}

internal sealed class HelmException(string message) : Exception(message);
