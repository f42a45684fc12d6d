using System.Runtime.Versioning;
using K8sConsul.Cli.Commands.Cni;

namespace K8sConsul.Cli.Tests.Cni;

/// <summary>An entry that the runtime cannot call fails every pod of the node. <c>cat</c> stands for the native program.</summary>
[CiTier]
[SupportedOSPlatform("linux")]
[Collection(nameof(PluginFilesTests))]
public sealed class PluginUpkeepTests : IAsyncLifetime
{
    private readonly Shell _shell = new(TestedProgram.Built);
    private readonly FakeTimeProvider _time = new();
    private PluginUpkeep _upkeep = null!;

    private bool IsChained => File.ReadAllText(PathOf("net.d/pods.conflist")).Contains(PluginList.OwnType, StringComparison.Ordinal);

    public async ValueTask InitializeAsync()
    {
        await RunAsync("""
            mkdir bin net.d netns && touch bin/bridge netns/old && touch -d 2020-01-01 netns &&
            echo '{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge"}]}' >net.d/pods.conflist
            """);
        var files = new PluginFiles(PathOf("bin"), TimeProvider.System);
        Task InstallAsync() => files.InstallAsync(Testbed.Program("cat"), Testbed.Program("busybox"));
        await InstallAsync();
        var probation = new Probation(PathOf("netns"), files.CallMarker, _time);
        _upkeep = new PluginUpkeep(new NodeConfiguration(PathOf("net.d"), PathOf("bin")), files, probation, InstallAsync, _time);
        Assert.StartsWith("The plugin is chained", await _upkeep.StepAsync());
    }

    public ValueTask DisposeAsync()
    {
        _shell.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("rm -r bin/k8sconsul-cni.d")]
    [InlineData("rm bin/k8sconsul-cni")]
    [InlineData("truncate -s 100 bin/k8sconsul-cni.d/a/consul-cni")]
    [InlineData("chmod -x bin/k8sconsul-cni.d/a/busybox")]
    public async Task Damaged_files_are_taken_out_of_the_chain_and_installed_again(string damage)
    {
        await RunAsync(damage);

        Assert.Contains("its files are damaged", await _upkeep.StepAsync());
        Assert.False(IsChained);
        await _upkeep.StepAsync();
        Assert.True(IsChained);
        await RunAsync("echo result | bin/k8sconsul-cni | grep result");
    }

    [Theory]
    [InlineData("touch netns/new; echo | CNI_PATH=bin bin/k8sconsul-cni", true)]
    [InlineData("rm netns/old", true)]
    [InlineData("touch netns/new", false)]
    [InlineData("touch netns/new; rm netns/new", false)]
    public async Task The_plugin_stays_chained_unless_a_pod_starts_without_a_call(string runtime, bool staysChained)
    {
        await RunAsync(runtime);
        await PassAsync(seconds: 5);
        Assert.Equal(staysChained, IsChained);
    }

    [Fact]
    public async Task It_is_chained_three_times_at_most_and_again_after_a_late_call()
    {
        for (int attempt = 1; attempt <= 3; attempt++)
        {
            Assert.True(IsChained);
            await RunAsync($"touch netns/{attempt}");
            await PassAsync(seconds: 5);
            Assert.False(IsChained);
            await PassAsync(seconds: 60);
        }

        Assert.Contains("in another folder", await _upkeep.StepAsync());
        await RunAsync("echo | CNI_PATH=bin bin/k8sconsul-cni");
        await _upkeep.StepAsync();
        Assert.True(IsChained);
    }

    private async Task PassAsync(int seconds)
    {
        await _upkeep.StepAsync();
        _time.Advance(TimeSpan.FromSeconds(seconds));
        await _upkeep.StepAsync();
    }

    private async Task RunAsync(string command)
    {
        ShellResult result = await _shell.RunAsync(command);
        Assert.True(result.ExitCode == 0, result.Error);
    }

    private string PathOf(string name) => Path.Combine(_shell.Directory, name);
}
