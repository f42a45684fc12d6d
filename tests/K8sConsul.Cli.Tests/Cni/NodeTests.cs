namespace K8sConsul.Cli.Tests.Cni;

/// <summary>The plugin's whole life on a node, behind the reference plugins, with an agent and proxies.</summary>
[FullTier(Part.Integrations)]
public sealed class NodeTests
{
    [Theory]
    [InlineData("ipv4", "hello")]
    [InlineData("dual", "hello")]
    [InlineData("ipv6", "refused")]
    public async Task Pods_without_privileges_are_held_to_their_intentions(string family, string atVirtualIp)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/proc/net/if_inet6"), "needs root and IPv6");
        if (!File.Exists("/usr/lib/cni/bridge"))
        {
            Testbed.Absent("the package containernetworking-plugins is absent");
        }

        using var shell = new Shell(TestedProgram.Find());
        shell.Provide("consul-cni", TestedProgram.Find());

        ShellResult result = await shell.RunAsync(
            $"unshare --net --pid --fork --kill-child --mount-proc bash \"$SCRIPT\" {family}",
            ("SCRIPT", Checkout.File("tests/K8sConsul.Cli.Tests/Cni/node.sh")));

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        Assert.Equal(
            $"""
            before the installation: waiting
            stopped while it waits: 1
            after the installation: redirected
            uses of OpenSSL: 0
            with an outdated annotation: redirected
            another user: 0 rules
            the node: refused, 0 rules
            after the uninstall: restored
            started by the plugin alone: redirected
            outside of the mesh: hello, 0 rules
            plain text: refused
            allowed: hello
            virtual IP: {atVirtualIp}
            denied: refused
            deleted with the former configuration

            """,
            result.Output);
    }
}
