using System.Diagnostics;

namespace K8sConsul.Registrator.Tests.EndToEnd;

/// <summary>A Docker engine for one test, with the image <c>busybox</c>. It has no network of its own: containers use the host's.</summary>
internal sealed class DockerDaemon : IAsyncDisposable
{
    private const string Busybox = "/bin/busybox";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-docker-").FullName;
    private Process? _process;

    public string Address => $"unix://{_folder}/socket";

    public static async Task<DockerDaemon> StartAsync()
    {
        string? missing = Environment.UserName != "root" ? "only root can start a Docker engine"
            : !File.Exists("/usr/sbin/dockerd") ? "dockerd is absent: install docker.io"
            : !File.Exists(Busybox) ? "busybox is absent: install busybox-static"
            : null;
        if (missing is not null)
        {
            Testbed.Absent(missing);
        }

        var daemon = new DockerDaemon();
        try
        {
            await daemon.StartProcessAsync();
            await daemon.RunAsync($"mkdir -p '{daemon._folder}/root/bin' && cp {Busybox} '{daemon._folder}/root/bin/' && ln -s busybox '{daemon._folder}/root/bin/sleep' && tar -C '{daemon._folder}/root' -c . | docker import - busybox");
            return daemon;
        }
        catch
        {
            await daemon.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command line for which <c>docker</c> speaks to this engine.</summary>
    /// <returns>What it printed.</returns>
    public async Task<string> RunAsync(string command)
    {
        var start = new ProcessStartInfo("/bin/bash", ["-ec", command]) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false };
        start.Environment["DOCKER_HOST"] = Address;
        using Process shell = Process.Start(start)!;
        Task<string> error = shell.StandardError.ReadToEndAsync();
        string output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode == 0, $"{command}\n{output}{await error}");
        return output;
    }

    /// <summary>Containers end with the engine; those that shall always run are started again by the next one.</summary>
    public async Task RestartAsync()
    {
        await StopProcessAsync();
        await StartProcessAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false })
        {
            await RunAsync("docker ps -aq | xargs -r docker rm -f");
            await StopProcessAsync();
        }

        _process?.Dispose();

        // The engine leaves the mount of its first network namespace.
        await RunAsync($"awk -v folder='{_folder}/' 'index($2, folder) == 1 {{print $2}}' /proc/mounts | xargs -r umount -l");
        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartProcessAsync()
    {
        _process = Process.Start(new ProcessStartInfo("/bin/sh", [
            "-c",
            $"exec dockerd --data-root '{_folder}/data' --exec-root '{_folder}/exec' --pidfile '{_folder}/pid' -H '{Address}' --shutdown-timeout 120 --bridge=none --iptables=false --ip6tables=false >>'{_folder}/log' 2>&1",
        ]))!;
        await Eventually.TrueAsync("the Docker engine answers", async () =>
        {
            Assert.False(_process.HasExited, $"dockerd has ended: {await File.ReadAllTextAsync(_folder + "/log")}");
            return await AnswersAsync();
        });
    }

    private async Task<bool> AnswersAsync()
    {
        using Process info = Process.Start(new ProcessStartInfo("docker", ["-H", Address, "info"]) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false })!;
        await Task.WhenAll(info.StandardOutput.ReadToEndAsync(), info.StandardError.ReadToEndAsync(), info.WaitForExitAsync());
        return info.ExitCode == 0;
    }

    private async Task StopProcessAsync()
    {
        using (Process kill = Process.Start("kill", [_process!.Id.ToString(System.Globalization.CultureInfo.InvariantCulture)]))
        {
            await kill.WaitForExitAsync();
        }

        await _process.WaitForExitAsync();
    }
}
