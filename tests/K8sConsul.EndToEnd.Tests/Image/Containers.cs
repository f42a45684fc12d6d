using System.Globalization;

namespace K8sConsul.EndToEnd.Tests.Image;

/// <summary>
/// Containers of the image that <c>docker build</c> made of this checkout: K8SCONSUL_IMAGE names it, and DOCKER_HOST may name the engine. They go with
/// the test.
/// </summary>
internal sealed class Containers : IAsyncDisposable
{
    private readonly Shell _shell = new(TestedProgram.Find());
    private readonly string _prefix = "k8sconsul-" + Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture)[..8];

    public Containers()
    {
        Image = ImageUnderTest();
    }

    public string Image { get; }

    /// <summary>A folder of this machine, for volumes.</summary>
    public string Folder => _shell.Directory;

    public static string ImageUnderTest()
    {
        Testbed.Program("docker");
        return Environment.GetEnvironmentVariable("K8SCONSUL_IMAGE") ?? Testbed.Absent("the image is absent: K8SCONSUL_IMAGE does not name what docker build made");
    }

    public string Name(string name) => $"{_prefix}-{name}";

    /// <summary>Starts a container.</summary>
    /// <param name="name">Of the container, within the test.</param>
    /// <param name="options">Of <c>docker run</c>.</param>
    /// <param name="command">What the entry point is given.</param>
    public async Task StartAsync(string name, string options, string command)
    {
        // Of their own: the engine's default network is everybody's, and another engine on this machine may take it away.
        await RunAsync($"docker network inspect {_prefix} >/dev/null 2>&1 || docker network create {_prefix}");
        await RunAsync($"docker run -d --name {Name(name)} --label {_prefix} --network {_prefix} {options} {Image} {command}");
    }

    /// <summary>What a container prints that ends by itself.</summary>
    /// <param name="command">What the entry point is given.</param>
    public Task<string> PrintAsync(string command) => RunAsync($"docker run --rm --network none {Image} {command} 2>&1");

    /// <summary>What a command line of the shell prints; one that fails ends the test.</summary>
    public async Task<string> RunAsync(string command)
    {
        ShellResult result = await _shell.RunStrictAsync(command);
        Assert.True(result.ExitCode == 0, $"{command}\n{result}");
        return result.Output;
    }

    public Task<string> ExecuteAsync(string name, string command) => RunAsync($"docker exec {Name(name)} {command}");

    public async Task<string> AddressAsync(string name) =>
        (await RunAsync("docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' " + Name(name))).Trim();

    /// <summary>Runs a command line again and again until it succeeds and prints a text.</summary>
    public async Task PrintsAsync(string command, string expected)
    {
        ShellResult last = new(0, string.Empty, string.Empty);
        await Eventually.TrueAsync(
            $"{command} prints {expected}",
            async () =>
            {
                last = await _shell.RunStrictAsync(command);
                return last.ExitCode == 0 && last.Output.Contains(expected, StringComparison.Ordinal);
            },
            () => last.ToString(),
            TimeSpan.FromMinutes(1));
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await RunAsync($"docker ps -aq --filter label={_prefix} | xargs -r docker rm -f -v");

            // What the agent wrote into folders of this machine belongs to the user of the container.
            await RunAsync($"docker run --rm --network none -v '{Folder}:/folder' --entrypoint sh {Image} -c 'rm -rf /folder/*'");
            await RunAsync($"docker network ls -q --filter name={_prefix} | xargs -r docker network rm");
        }
        finally
        {
            _shell.Dispose();
        }
    }
}
