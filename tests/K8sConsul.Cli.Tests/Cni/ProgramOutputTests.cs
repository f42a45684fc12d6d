using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Tests.Cni;

public sealed class ProgramOutputTests
{
    [Fact]
    public async Task A_program_that_does_not_end_in_time_is_killed_and_has_failed()
    {
        using var timeout = new CancellationTokenSource();
        var request = new SpawnRequest(["/bin/sleep", "600"]) { Environment = [] };
        Task<string> output = ProgramOutput.ReadAsync(request, string.Empty, netns: null, timeout.Token);

        await timeout.CancelAsync();

        Assert.StartsWith("sleep: ", (await Assert.ThrowsAsync<IOException>(() => output)).Message, StringComparison.Ordinal);
    }
}
