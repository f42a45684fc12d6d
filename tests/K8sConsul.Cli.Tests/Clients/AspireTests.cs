using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace K8sConsul.Clients.Tests;

/// <summary>
/// Builds an AppHost with the lines of docs/start/dotnet.md outside the checkout, so that the solution does not need Aspire's orchestrator.
/// </summary>
[FullTier(Part.Packages)]
[Collection(nameof(PackedClients))]
public sealed class AspireTests(PackedClients packages)
{
    private const string Application = """
        var builder = WebApplication.CreateBuilder(args);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _ = builder.Configuration["CONSUL_HTTP_ADDR"] ?? throw new InvalidOperationException("The AppHost has passed no address.");
        builder.Services.AddConsulRegistration("shop");
        builder.Build().Run();
        """;

    /// <summary>Runs HashiCorp's Consul beside ours, which also shows that two agents share no port.</summary>
    private static string AppHost(string documentedLines) => $$"""
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        {{documentedLines}}
        var other = builder.AddConsul("other", command: "../consul-real");
        await using var app = builder.Build();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await app.StartAsync(timeout.Token);

        using var http = new HttpClient();
        foreach (var agent in new[] { consul.Resource, other.Resource })
        {
            var healthy = await app.ResourceNotifications.WaitForResourceHealthyAsync(agent.Name, timeout.Token);
            string link = healthy.Snapshot.Urls.Single(url => url.DisplayProperties.DisplayName == "Consul UI").Url;
            using var page = await http.GetAsync(link, timeout.Token);
            string type = page.Content.Headers.ContentType?.MediaType;
            Console.WriteLine($"{agent.Name}: {new Uri(link).AbsolutePath} {page.StatusCode} {type}");
        }

        string address = consul.Resource.PrimaryEndpoint.Url;
        for (string index = "0", services = ""; !services.Contains("shop");)
        {
            using var response = await http.GetAsync($"{address}/v1/catalog/services?index={index}", timeout.Token);
            index = response.Headers.GetValues("X-Consul-Index").Single();
            services = await response.Content.ReadAsStringAsync();
        }

        Console.WriteLine("shop is registered");
        await app.StopAsync();
        """;

    [Theory]
    [InlineData(10, "Update")]
    [InlineData(11, "Include")]
    public async Task An_AppHost_runs_the_agent_and_a_project_registers_in_it(int dotnet, string versionAttribute)
    {
        using Shell shell = packages.ShellWith(dotnet);
        File.CreateSymbolicLink(Path.Combine(shell.Directory, "consul-real"), Testbed.Program("consul-real"));
        string page = await File.ReadAllTextAsync(Checkout.File("docs/start/dotnet.md"));
        string lines = Regex.Match(page, "## Aspire\n.*?```csharp\n(?<code>.*?)```", RegexOptions.Singleline).Groups["code"].Value;
        string aspire = AspireVersion(versionAttribute);
        WriteProject(shell, dotnet, "shop", "Microsoft.NET.Sdk.Web", "K8sConsul.AspNetCore", Application);
        WriteProject(shell, dotnet, "host", "Aspire.AppHost.Sdk/" + aspire, "K8sConsul.Aspire.Hosting", AppHost(lines));

        // Aspire 17 takes its orchestrator from its command line.
        shell.Provide("aspire", Path.Combine(shell.Directory, "tools", "aspire"));
        ShellResult build = await shell.RunAsync(
            $"""
            set -e
            dotnet tool install Aspire.Cli --version {aspire} --tool-path tools
            dotnet new nugetconfig
            dotnet nuget add source "$PACKAGES" --name k8sconsul --configfile nuget.config
            dotnet add host reference shop
            dotnet build host --disable-build-servers
            """);
        Assert.True(build.ExitCode == 0, build.ToString());

        ShellResult run = await shell.RunAsync($"dotnet host/bin/Debug/net{dotnet}.0/host.dll");
        Assert.True(run.ExitCode == 0, run.ToString());
        Assert.Contains("consul: /ui/ OK text/html", run.Output);
        Assert.Contains("other: /ui/ OK text/html", run.Output);
        Assert.Contains("shop is registered", run.Output);
    }

    private static string AspireVersion(string attribute) => XDocument.Load(Checkout.File("Directory.Packages.props"))
        .Descendants("PackageVersion")
        .Single(package => package.Attribute(attribute)?.Value == "Aspire.Hosting").Attribute("Version")!.Value;

    private static void WriteProject(Shell shell, int dotnet, string name, string sdk, string package, string program)
    {
        string folder = Directory.CreateDirectory(Path.Combine(shell.Directory, name)).FullName;
        File.WriteAllText(Path.Combine(folder, "Program.cs"), program);
        File.WriteAllText(Path.Combine(folder, name + ".csproj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net{dotnet}.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package}" Version="{typeof(AspireTests).Assembly.GetName().Version!.ToString(3)}" />
              </ItemGroup>
            </Project>
            """);
    }
}
