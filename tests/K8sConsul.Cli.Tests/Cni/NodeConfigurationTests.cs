using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Commands.Cni;

namespace K8sConsul.Cli.Tests.Cni;

[SupportedOSPlatform("linux")]
public sealed class NodeConfigurationTests : IDisposable
{
    private const string List = """{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge"}, {"type": "portmap"}]}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-cni-").FullName;
    private readonly string _bin;
    private readonly NodeConfiguration _configuration;

    public NodeConfigurationTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "CNI needs Linux");
        _bin = Directory.CreateDirectory(Path.Combine(_folder, "bin")).FullName;
        _configuration = new NodeConfiguration(_folder, _bin);
        File.WriteAllText(Path.Combine(_bin, "bridge"), "");
        File.WriteAllText(Path.Combine(_bin, PluginList.OwnType), "");

        // A link to elsewhere on the node leads nowhere in the installer's container.
        File.CreateSymbolicLink(Path.Combine(_bin, "portmap"), "/no/such/portmap");
    }

    [Theory]
    [InlineData(List)]
    [InlineData("{\r\n\t\"plugins\" : [\r\n\t\t{ \"type\": \"bridge\" } ,{\"type\":\"portmap\"}\r\n\t],\"cniVersion\":\"0.3.1\"}\n\n")]
    [InlineData("""{"é]\"":{"plugins":[]},"cniVersion":"1.1.0","plugins":[{"type":"bridge","plugins":[1]},{"type":"portmap"}]}""")]
    public void The_entry_is_added_once_and_its_removal_restores_every_byte(string original)
    {
        const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        string file = Write("10-pods.conflist", original);
        File.SetUnixFileMode(file, Mode);

        _configuration.Update();
        Assert.Equal($"The plugin is chained in {file}", _configuration.Update());
        Assert.Equal("bridge portmap k8sconsul-cni", TypesOf(file));

        _configuration.Restore();
        Assert.Equal((original, Mode), (File.ReadAllText(file), File.GetUnixFileMode(file)));
        Assert.Equal([file], Directory.GetFiles(_folder));
    }

    [Theory]
    [InlineData("10.conf", """{"cniVersion": "1.0.0", "type": "bridge"}""", "not a regular .conflist")]
    [InlineData("10.conflist", "", "JSON")]
    [InlineData("10.conflist", """{"cniVersion": "1.0.0", "plugins": [{"type": "bridge"}""", "JSON")]
    [InlineData("10.conflist", """{"cniVersion": "1.0.0", "plugins": []}""", "no plugin")]
    [InlineData("10.conflist", """{"cniVersion": "1.0.0", "plugins": [7]}""", "no type")]
    [InlineData("10.conflist", """{"cniVersion": "1.0.0", "plugins": {}}""", "not one array")]
    [InlineData("10.conflist", """{"cniVersion": "2.0.0", "plugins": [{"type": "bridge"}]}""", "not supported")]
    [InlineData("10.conflist", """{"cniVersion": "1.0.0", "plugins": [{"type": "calico"}]}""", "calico is not in")]
    public void A_configuration_that_could_not_call_the_plugin_is_left_alone(string name, string text, string reason)
    {
        string file = Write(name, text);
        string unused = Write("20.conflist", List);

        Assert.Contains(reason, _configuration.Update());
        _configuration.Restore();

        Assert.Equal((text, List), (File.ReadAllText(file), File.ReadAllText(unused)));
    }

    [Fact]
    public void The_entry_follows_the_file_that_the_runtime_uses()
    {
        Write("00-kubeconfig", "");
        Assert.Contains("no network configuration", _configuration.Update());
        string second = Write("20.conflist", List);
        _configuration.Update();

        string first = Write("10.conflist", List);
        _configuration.Update();
        Assert.Equal(List, File.ReadAllText(second));

        // The network's installer writes its file again.
        File.WriteAllText(first, List);
        _configuration.Update();
        Assert.EndsWith(PluginList.OwnType, TypesOf(first));
    }

    [Fact]
    public void The_entry_is_removed_when_the_plugin_is_gone()
    {
        string file = Write("10.conflist", List);
        _configuration.Update();
        File.Delete(Path.Combine(_bin, PluginList.OwnType));

        Assert.Contains("k8sconsul-cni is not in", _configuration.Update());
        Assert.Equal(List, File.ReadAllText(file));
    }

    [Fact]
    public void What_another_installer_has_added_stays()
    {
        string file = Write("10.conflist", List);
        _configuration.Update();
        JsonNode changed = JsonNode.Parse(File.ReadAllText(file))!;
        changed["plugins"]!.AsArray().Add((JsonNode)new JsonObject { ["type"] = "bridge" });
        File.WriteAllText(file, changed.ToString());

        _configuration.Update();
        Assert.Equal("bridge portmap k8sconsul-cni bridge", TypesOf(file));
        _configuration.Restore();
        Assert.Equal("bridge portmap bridge", TypesOf(file));
    }

    [Fact]
    public void A_link_is_not_replaced_by_a_file()
    {
        string target = Write("kept", List);
        FileSystemInfo link = File.CreateSymbolicLink(Path.Combine(_folder, "10.conflist"), target);

        Assert.Contains("not a regular", _configuration.Update());
        Assert.Equal((target, List), (new FileInfo(link.FullName).LinkTarget, File.ReadAllText(target)));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string TypesOf(string file) =>
        string.Join(' ', JsonNode.Parse(File.ReadAllText(file))!["plugins"]!.AsArray().Select(plugin => plugin!["type"]));

    private string Write(string name, string text)
    {
        string file = Path.Combine(_folder, name);
        File.WriteAllText(file, text);
        return file;
    }
}
