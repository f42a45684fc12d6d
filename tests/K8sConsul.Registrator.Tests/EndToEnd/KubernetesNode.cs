using System.Diagnostics;

namespace K8sConsul.Registrator.Tests.EndToEnd;

/// <summary>
/// A real Kubernetes with one node: the one whose kubeconfig K8SCONSUL_KUBECONFIG names, or else one for this test alone, which the program that
/// K8SCONSUL_KUBE names brings and takes away. Its node has the image <c>localhost/pause:1</c>, a busybox.
/// </summary>
internal sealed class KubernetesNode : IAsyncDisposable
{
    private readonly string? _program;

    private KubernetesNode(string? program, string kubeconfig)
    {
        _program = program;
        Kubeconfig = kubeconfig;
    }

    public string Kubeconfig { get; }

    public static async Task<KubernetesNode> StartAsync()
    {
        if (Environment.GetEnvironmentVariable("K8SCONSUL_KUBECONFIG") is { Length: > 0 } given)
        {
            return new KubernetesNode(null, given);
        }

        string? program = Environment.GetEnvironmentVariable("K8SCONSUL_KUBE");
        if (!File.Exists(program))
        {
            const string Reason = "a Kubernetes is absent: K8SCONSUL_KUBE does not name a program that brings one";
            Testbed.Absent(Reason);
        }

        string kubeconfig = (await RunAsync($"'{program}' up", string.Empty)).TrimEnd().Split('\n')[^1];
        var node = new KubernetesNode(program, kubeconfig);
        try
        {
            await node.RunAsync($"'{program}' node");
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command line for which <c>kubectl</c> speaks to this cluster.</summary>
    /// <returns>What it printed.</returns>
    public Task<string> RunAsync(string command) => RunAsync(command, Kubeconfig);

    public async ValueTask DisposeAsync()
    {
        if (_program is not null)
        {
            await RunAsync($"'{_program}' down");
        }
    }

    private static async Task<string> RunAsync(string command, string kubeconfig)
    {
        var start = new ProcessStartInfo("/bin/bash", ["-ec", command]) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false };
        start.Environment["KUBECONFIG"] = kubeconfig;
        start.Environment["PATH"] = $"{Environment.GetEnvironmentVariable("K8SCONSUL_TESTBED")}/bin:{start.Environment["PATH"]}";
        using Process shell = Process.Start(start)!;
        Task<string> error = shell.StandardError.ReadToEndAsync();
        string output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode == 0, $"{command}\n{output}{await error}");
        return output;
    }
}
