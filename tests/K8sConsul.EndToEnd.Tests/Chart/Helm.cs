using System.Diagnostics;

namespace K8sConsul.Chart.Tests;

/// <summary>The real Helm.</summary>
internal static class Helm
{
    /// <summary>Runs <c>helm</c> with arguments.</summary>
    /// <returns>What it printed.</returns>
    /// <exception cref="HelmException">It refused, with its reason.</exception>
    public static string Run(params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(Testbed.Program("helm"), arguments) { UseShellExecute = false };
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.Environment["KUBECONFIG"] = "/dev/null"; // Never the developer's cluster.
        using Process helm = Process.Start(start)!;
        Task<string> error = helm.StandardError.ReadToEndAsync();
        string output = helm.StandardOutput.ReadToEnd();
        helm.WaitForExit();
        return helm.ExitCode == 0 ? output : throw new HelmException(error.GetAwaiter().GetResult());
    }
}

internal sealed class HelmException(string message) : Exception(message);
