using System.Diagnostics;
using System.IO.Compression;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace K8sConsul.Clients.Tests;

/// <summary>
/// Builds the application of docs/start/dotnet.md outside the checkout, from the packed packages, and runs it with both agents.
/// </summary>
[FullTier(Part.Packages)]
[Collection(nameof(PackedClients))]
public sealed class SampleTests(PackedClients packages)
{
    private static readonly string _page = File.ReadAllText(Checkout.File("docs/start/dotnet.md"));

    [Theory]
    [InlineData(10)]
    [InlineData(11)]
    public async Task The_application_finds_a_service_reloads_a_key_and_survives_a_restart_of_the_agent(int dotnet)
    {
        using Shell shell = packages.ShellWith(dotnet);
        await SucceedAsync(shell, "set -e\n" + Block("sh"));
        await File.WriteAllTextAsync(Path.Combine(shell.Directory, "shop", "Program.cs"), Block("csharp"));
        const string ForNativeCode = "-warnaserror -p:IsAotCompatible=true -p:EnableRequestDelegateGenerator=true";
        await SucceedAsync(shell, $"dotnet build shop --disable-build-servers {ForNativeCode} -o app");

        foreach (string program in new[] { AgentProcess.Program, Testbed.Program("consul-real") })
        {
            await using var agent =
                new AgentProcess(Path.GetFileName(program), shell.Directory, "-server", "-bootstrap") { Executable = program };
            await UseAsync(agent, shell);
        }
    }

    [Fact]
    public void The_package_for_ASP_NET_Core_accepts_only_its_own_version_of_our_other_packages()
    {
        string version = typeof(SampleTests).Assembly.GetName().Version!.ToString(3);
        using ZipArchive package = ZipFile.OpenRead(Path.Combine(packages.Folder, $"K8sConsul.AspNetCore.{version}.nupkg"));
        using Stream manifest = package.GetEntry("K8sConsul.AspNetCore.nuspec")!.Open();
        XElement dependencies = XDocument.Load(manifest).Descendants().Single(element => element.Name.LocalName == "dependencies");
        XElement[] groups = [.. dependencies.Elements()];
        Assert.Equal(["net10.0", "net11.0"], groups.Select(group => group.Attribute("targetFramework")!.Value));
        Assert.All(groups, group => Assert.Equal(
            [$"K8sConsul.Contracts [{version}]", $"K8sConsul.Extensions [{version}]", $"K8sConsul.Timing [{version}]"],
            group.Elements().Select(element => $"{element.Attribute("id")!.Value} {element.Attribute("version")!.Value}").Order()));
    }

    private static async Task UseAsync(AgentProcess agent, Shell shell)
    {
        await agent.StartWithLeaderAsync();
        await agent.PutKeyAsync("shop/greeting", "hello");
        string url = $"http://127.0.0.1:{Ports.Take()}";
        string dotnet = (await shell.RunAsync("command -v dotnet")).Output.Trim();
        var start = new ProcessStartInfo(dotnet, ["shop.dll", "--urls", url]) { WorkingDirectory = Path.Combine(shell.Directory, "app") };
        start.Environment["CONSUL_HTTP_ADDR"] = $"127.0.0.1:{agent.HttpPort}";
        await using var application = new BackgroundProcess(start);
        using var http = new HttpClient();
        await application.WaitUntilAsync(
            "it is registered", async () => (await agent.Http.GetStringAsync("/v1/health/service/shop?passing")).Length > 3);
        await SaysAsync("hello");
        await application.WaitUntilAsync("it leads", () => Task.FromResult(application.Log.Contains("Leading")));

        await agent.KillAsync();
        Assert.Equal("hello", await http.GetStringAsync(url + "/call"));
        await agent.StartWithLeaderAsync();
        await agent.PutKeyAsync("shop/greeting", "bonjour");
        await SaysAsync("bonjour");

        await application.SignalAsync("TERM");
        Assert.Equal(0, await application.WaitForExitAsync());
        Assert.DoesNotContain("shop", await agent.Http.GetStringAsync("/v1/agent/services"));

        Task SaysAsync(string greeting) =>
            application.WaitUntilAsync("it says " + greeting, async () => await http.GetStringAsync(url + "/call") == greeting);
    }

    private static string Block(string language) =>
        Regex.Match(_page, $"^```{language}\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline).Groups[1].Value;

    private static async Task SucceedAsync(Shell shell, string command)
    {
        ShellResult result = await shell.RunAsync(command);
        Assert.True(result.ExitCode == 0, result.ToString());
    }
}
