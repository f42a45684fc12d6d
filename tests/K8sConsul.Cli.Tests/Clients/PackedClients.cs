namespace K8sConsul.Clients.Tests;

/// <summary>The NuGet packages. <c>.ci/full</c> names the folder of its release, so that the released ones are the tested ones.</summary>
[CollectionDefinition(nameof(PackedClients))]
public sealed class PackedClients : IAsyncLifetime, ICollectionFixture<PackedClients>
{
    private readonly Shell _shell = new(AgentProcess.Program);

    public string Folder { get; private set; } = Environment.GetEnvironmentVariable("K8SCONSUL_PACKAGES") ?? "";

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
