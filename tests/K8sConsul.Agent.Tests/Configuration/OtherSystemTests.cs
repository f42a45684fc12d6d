using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Configuration;

public sealed class OtherSystemTests
{
    private const string Socket = "addresses { http = \"unix://consul.sock\" }";

    [Theory]
    [InlineData(Socket, false, "addresses: this system has no Unix sockets")]
    [InlineData(Socket + " unix_sockets { mode = \"0600\" }", true, "unix_sockets: on Windows")]
    [InlineData(Socket + " unix_sockets { group = \"5\" }", true, "unix_sockets: on Windows")]
    public void What_Windows_cannot_do_is_refused(string source, bool hasUnixSockets, string expected)
    {
        Assert.Contains(expected, Load(source, FakeHost.Usual() with { IsWindows = true, HasUnixSockets = hasUnixSockets }));
        Assert.Empty(Load(source, FakeHost.Usual()));
    }

    [Fact]
    public void Windows_may_serve_on_a_Unix_socket() => Assert.Empty(Load(Socket, FakeHost.Usual() with { IsWindows = true }));

    private static string Load(string source, ConfigHost host) =>
        new ConfigLoader(host).Load(new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\"", source] }).Error;
}
