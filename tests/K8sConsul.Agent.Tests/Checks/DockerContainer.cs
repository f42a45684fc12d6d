using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.Agent.Tests.Checks;

/// <summary>A container of the Docker engine that DOCKER_HOST names. It does nothing, without a network, until the test ends.</summary>
internal sealed class DockerContainer : IAsyncDisposable
{
    private DockerContainer(string name)
    {
        Name = name;
    }

    public string Name { get; }

    /// <summary>Skips the calling test where there is no engine or no image, except in CI.</summary>
    public static async Task<DockerContainer> StartAsync()
    {
        string? image = Environment.GetEnvironmentVariable("K8SCONSUL_IMAGE");
        if (image is null)
        {
            const string Reason = "the image is absent: K8SCONSUL_IMAGE does not name what docker build made";
            Testbed.Absent(Reason);
        }

        var container = new DockerContainer("k8sconsul-check-" + Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture)[..8]);
        await DockerAsync("run", "-d", "--name", container.Name, "--network", "none", "--entrypoint", "sleep", image, "3600");
        return container;
    }

    public Task PauseAsync() => DockerAsync("pause", Name);

    public async ValueTask DisposeAsync() => await DockerAsync("rm", "-f", Name);

    private static async Task DockerAsync(params string[] arguments)
    {
        using Process docker = Process.Start(new ProcessStartInfo("docker", arguments) { RedirectStandardOutput = true, RedirectStandardError = true, UseShellExecute = false })!;
        Task<string> output = docker.StandardOutput.ReadToEndAsync();
        string error = await docker.StandardError.ReadToEndAsync();
        await docker.WaitForExitAsync();
        Assert.True(docker.ExitCode == 0, $"docker {string.Join(' ', arguments)}\n{await output}{error}");
    }
}
