namespace K8sConsul.EndToEnd.Tests.MeshProxy;

/// <summary>
/// Seeded requests go to nginx, to Node's HTTP and gRPC servers and to Python's gRPC server, directly and through two proxies. The scripts
/// in the folder Differential compare what both ends saw.
/// </summary>
[FullTier(Part.Mesh)]
public sealed class DifferentialTests
{
    [Fact]
    public Task Applications_see_the_same_through_two_proxies_as_without_them() =>
        RunAsync("compare", AgentProcess.Program, AgentProcess.Program);

    [Fact]
    public Task No_request_fails_from_a_proxy_of_the_previous_release() => RunAsync("load", Release.Previous.Program, AgentProcess.Program);

    [Fact]
    public Task No_request_fails_to_a_proxy_of_the_previous_release() => RunAsync("load", AgentProcess.Program, Release.Previous.Program);

    [Fact]
    public Task No_request_fails_from_a_proxy_of_the_release_before_rehearsals() =>
        RunAsync("load", Release.BeforeRehearsals.Program, AgentProcess.Program);

    [Fact]
    public Task No_request_fails_from_a_proxy_of_the_release_before_key_history() =>
        RunAsync("load", Release.BeforeKeyHistory.Program, AgentProcess.Program);

    [Fact]
    public Task No_request_fails_to_a_proxy_of_the_release_before_rehearsals() =>
        RunAsync("load", AgentProcess.Program, Release.BeforeRehearsals.Program);

    [Fact]
    public Task No_request_fails_to_a_proxy_of_the_release_before_key_history() =>
        RunAsync("load", AgentProcess.Program, Release.BeforeKeyHistory.Program);

    [Fact]
    public Task No_request_fails_from_a_proxy_of_the_release_before_cluster_IDs() =>
        RunAsync("load", Release.BeforeClusterIds.Program, AgentProcess.Program);

    [Fact]
    public Task No_request_fails_to_a_proxy_of_the_release_before_cluster_IDs() =>
        RunAsync("load", AgentProcess.Program, Release.BeforeClusterIds.Program);

    [Fact]
    public Task No_request_fails_from_a_proxy_of_the_release_before_gateways() =>
        RunAsync("load", Release.BeforeGateways.Program, AgentProcess.Program);

    [Fact]
    public Task No_request_fails_to_a_proxy_of_the_release_before_gateways() =>
        RunAsync("load", AgentProcess.Program, Release.BeforeGateways.Program);

    private static async Task RunAsync(string mode, string caller, string callee)
    {
        string script = Checkout.File("tests/K8sConsul.EndToEnd.Tests/MeshProxy/Differential/main.mjs");
        string python = Directory.Exists("/usr/lib/python3/dist-packages/grpc")
            ? "/usr/bin/python3"
            : Testbed.Absent("Debian's python3-grpcio is not installed");
        await using var run = new BackgroundProcess(
            Testbed.Program("node"), [script, mode, python, Testbed.Program("nginx"), AgentProcess.Program, caller, callee]);

        await Eventually.TrueAsync("the comparison ends", () => Task.FromResult(run.HasExited), () => run.Log, TimeSpan.FromMinutes(5));

        Assert.True(await run.WaitForExitAsync() == 0, run.Log);
    }
}
