using System.Runtime.Versioning;
using K8sConsul.Cli.Commands.Cni;

namespace K8sConsul.Cli.Tests.Cni;

/// <summary><c>cat</c> stands for the native program: it needs the C library, and it prints the previous result.</summary>
/// <remarks>Nothing runs beside it: a process that another test forks keeps a new program open, and its start then fails.</remarks>
[CiTier]
[SupportedOSPlatform("linux")]
[CollectionDefinition(nameof(PluginFilesTests), DisableParallelization = true)]
[Collection(nameof(PluginFilesTests))]
public sealed class PluginFilesTests : IDisposable
{
    private readonly Shell _shell = new(TestedProgram.Built);

    [Fact]
    public async Task The_plugin_runs_on_a_node_without_a_shell_or_a_C_library()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "chroot needs root");
        var files = new PluginFiles(_shell.Directory, TimeProvider.System);
        await files.InstallAsync(Testbed.Program("cat"), Testbed.Program("busybox"));

        ShellResult result = await _shell.RunAsync(
            $"mkdir -p node$PWD && cp -a k8sconsul-cni* node$PWD && echo result | chroot node {files.Launcher}");

        Assert.Equal(new ShellResult(0, "result\n", ""), result);
    }

    [Theory]
    [InlineData("true", "wrong result")]
    [InlineData("false", "exit status 1")]
    public async Task A_program_that_fails_its_trial_does_not_replace_the_plugin(string broken, string reason)
    {
        var files = new PluginFiles(_shell.Directory, TimeProvider.System);
        string busybox = Testbed.Program("busybox");
        for (int round = 0; round < 3; round++)
        {
            await files.InstallAsync(Testbed.Program("cat"), busybox);

            IOException failure = await Assert.ThrowsAsync<IOException>(() => files.InstallAsync(Testbed.Program(broken), busybox));

            Assert.Contains(reason, failure.Message);
            Assert.Equal("result\n", (await _shell.RunAsync($"echo result | {files.Launcher}")).Output);
        }

        Assert.Equal(2, Directory.GetDirectories(files.Launcher + ".d").Length);
    }

    [Theory]
    [InlineData("/absent", "does not exist")]
    [InlineData("/a b", "not an absolute path")]
    public async Task A_wrong_folder_is_refused(string name, string reason)
    {
        var files = new PluginFiles(_shell.Directory + name, TimeProvider.System);

        Assert.Contains(reason, (await Assert.ThrowsAsync<IOException>(() => files.InstallAsync("program", "busybox"))).Message);
        Assert.Empty(Directory.GetFileSystemEntries(_shell.Directory));
    }

    public void Dispose() => _shell.Dispose();
}
