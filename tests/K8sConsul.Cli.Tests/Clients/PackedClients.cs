using System.Runtime.InteropServices;

namespace K8sConsul.Clients.Tests;

/// <summary>The NuGet packages. <c>.ci/full</c> names the folder of its release, so that the released ones are the tested ones.</summary>
[CollectionDefinition(nameof(PackedClients))]
public sealed class PackedClients : IAsyncLifetime, ICollectionFixture<PackedClients>
{
    private readonly Shell _shell = new(AgentProcess.Program);

    public string Folder { get; private set; } = Environment.GetEnvironmentVariable("K8SCONSUL_PACKAGES") ?? "";

    /// <summary>A shell whose <c>dotnet</c> has the given major version, and that has the packages in <c>$PACKAGES</c>.</summary>
    public Shell ShellWith(int dotnet)
    {
        string program = dotnet == Environment.Version.Major ? "" : Testbed.Program($"dotnet-{dotnet}");
        Dictionary<string, string> variables = new()
        {
            ["PACKAGES"] = Folder,
            ["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1",
            ["ASPIRE_CLI_TELEMETRY_OPTOUT"] = "1",
        };
        var shell = new Shell(AgentProcess.Program, variables);

        // A cache of its own, because the version of the packages stays the same from one build to the next.
        variables["NUGET_PACKAGES"] = Path.Combine(shell.Directory, "cache");
        if (program.Length > 0)
        {
            shell.Provide("dotnet", program);
            string host = File.ResolveLinkTarget(program, returnFinalTarget: true)!.FullName;

            // The test runner sets these to its own .NET.
            variables["DOTNET_HOST_PATH"] = host;
            variables[$"DOTNET_ROOT_{RuntimeInformation.ProcessArchitecture.ToString().ToUpperInvariant()}"] = Path.GetDirectoryName(host)!;
        }

        return shell;
    }

    public async ValueTask InitializeAsync()
    {
        if (Folder.Length == 0)
        {
            Folder = Path.Combine(_shell.Directory, "packages");
            ShellResult result = await _shell.RunAsync($"{Checkout.File(".ci/pack-clients")} {Folder}");
            Assert.True(result.ExitCode == 0, result.ToString());
        }
    }

    public ValueTask DisposeAsync()
    {
        _shell.Dispose();
        return ValueTask.CompletedTask;
    }
}
