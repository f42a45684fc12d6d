using System.Diagnostics;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// Follows the pages of the manual that need only a development agent, and compares the output. A block whose first line is a comment
/// with a file name is saved as that file. Only the ports are replaced. Each command runs once, as soon as the one before has ended.
/// </summary>
public sealed class GuideTests
{
    private static readonly string[] _documentedPorts = ["8080", "8443", "8500", "8600", "9001", "9002", "9102", "9191", "9300"];

    /// <summary>These need Vault, several datacenters or many proxies.</summary>
    private static readonly string[] _slowPages = ["datacenters", "mesh-gateway", "peering", "terminating-gateway", "vault-ca", "zones"];

    private readonly int[] _ports = Ports.Take(_documentedPorts.Length + 3);

    /// <summary>Vault also listens on the port after its own.</summary>
    private readonly int _vaultPort = Ports.Take(2)[0];

    public static TheoryData<string> QuickPages => [.. GuidePage.WithDevelopmentAgent().Where(static page => !IsSlow(page))];

    public static TheoryData<string> SlowPages => [.. GuidePage.WithDevelopmentAgent().Where(IsSlow)];

    [Theory]
    [MemberData(nameof(QuickPages))]
    public Task The_commands_print_what_the_page_shows(string page) => TypeAsync(page);

    [Theory]
    [FullTier(Part.Integrations)]
    [MemberData(nameof(SlowPages))]
    public Task The_guides_with_many_processes_work(string page) => TypeAsync(page);

    /// <summary>A page that no longer says which page it continues would otherwise leave these tests unnoticed.</summary>
    [Fact]
    public void The_pages_that_need_more_than_a_development_agent_are_known()
    {
        string[] withOwnTests =
        [
            "api-gateway", "dotnet", "kubernetes-gateways", "manual-setup", "mesh-kubernetes", "nomad", "production", "recovery",
            "resources", "single-sign-on", "stopped-entry", "troubleshooting", "vault-templates",
        ];
        string[] withExamplesOnly = ["cni", "external-services", "mesh-troubleshooting"];

        IEnumerable<string> others = GuidePage.WithSession().Except(GuidePage.WithDevelopmentAgent(), StringComparer.Ordinal);

        // These show the output of kubectl as examples. Both start/ and operate/ have a page "kubernetes".
        string[] onKubernetes =
        [
            "kubernetes", "kubernetes", "kubernetes-changes", "kubernetes-hibernation", "kubernetes-mistakes", "kubernetes-recovery",
            "cluster-dns", "registrator",
        ];
        string[] known = [.. withOwnTests, .. withExamplesOnly, .. onKubernetes];
        Assert.Equivalent(known, others.Select(Path.GetFileNameWithoutExtension), strict: true);
    }

    private static bool IsSlow(string page) => _slowPages.Contains(Path.GetFileNameWithoutExtension(page), StringComparer.Ordinal);

    private static string Logs(Shell shell) =>
        string.Join('\n', Directory.GetFiles(shell.Directory, "*.log").SelectMany(log => File.ReadLines(log).TakeLast(8).Prepend(log)));

    private int PortFor(string documented) => _ports[Array.IndexOf(_documentedPorts, documented)];

    private async Task TypeAsync(string page)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs a POSIX shell");
        Testbed.Program("curl");
        Testbed.Program("dig");
        Testbed.Program("jq");
        Testbed.Program("openssl");
        string text = GuidePage.TextOf(page);
        if (text.Contains("\n$ vault ", StringComparison.Ordinal))
        {
            Testbed.Program("vault");
        }

        string address = $"127.0.0.1:{PortFor("8500")}";
        using var shell = new Shell(AgentProcess.Program, new(StringComparer.Ordinal) { ["CONSUL_HTTP_ADDR"] = address });
        IEnumerable<string> blocks = Readme.BlocksIn(text, "hcl").Concat(Readme.BlocksIn(text, "python"));
        foreach (string file in blocks.Where(static block => block.StartsWith("# ", StringComparison.Ordinal)))
        {
            await File.WriteAllTextAsync(Path.Combine(shell.Directory, file.Split('\n')[0][2..]), WithFreePorts(file));
        }

        IReadOnlyList<ConsoleStep> steps = ConsoleStep.Parse(WithFreePorts(string.Concat(Readme.BlocksIn(text, "console"))));
        Assert.NotEmpty(steps);
        List<Process> jobs = [];
        try
        {
            foreach (ConsoleStep step in steps)
            {
                if (step.RunsInBackground)
                {
                    jobs.Add(shell.Start("exec " + step.Command[..^1]));
                }
                else
                {
                    await step.ExpectAsync(shell, () => Logs(shell));
                }
            }
        }
        finally
        {
            foreach (Process job in jobs)
            {
                job.Kill(entireProcessTree: true);
                await job.WaitForExitAsync();
                job.Dispose();
            }
        }
    }

    private string WithFreePorts(string text)
    {
        // Two steps, so that the digits of a new port are not replaced again.
        text = _documentedPorts.Aggregate(text, static (result, port) => result.Replace(port, $"<{port}>", StringComparison.Ordinal));
        for (int i = 0; i < _documentedPorts.Length; i++)
        {
            text = text.Replace($"<{_documentedPorts[i]}>", $"{_ports[i]}", StringComparison.Ordinal);
        }

        text = text.Replace("127.0.0.1:8200", $"127.0.0.1:{_vaultPort}", StringComparison.Ordinal);
        string flags = $"-http-port={PortFor("8500")} -dns-port={PortFor("8600")} "
            + $"-server-port={_ports[^3]} -serf-lan-port={_ports[^2]} -serf-wan-port={_ports[^1]}";
        text = text.Replace(":8302", $":{_ports[^1]}", StringComparison.Ordinal);
        return text.Replace("agent -dev", "agent -dev " + flags, StringComparison.Ordinal)
            .Split("sidecar_service {")
            .Aggregate(static (before, after) => $"{before}sidecar_service {{ port = {Ports.Take()} {after}");
    }
}
