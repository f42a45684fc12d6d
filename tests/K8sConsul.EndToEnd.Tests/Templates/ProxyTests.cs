using System.Diagnostics;
using System.Globalization;
using System.Net;

namespace K8sConsul.EndToEnd.Tests.Templates;

/// <summary>
/// The examples for nginx and haproxy as their readers run them, with instances that come and go. Goal: requests reach the healthy
/// instances and no others; method: real proxies, which the template's command reloads, and instances that count who asks.
/// </summary>
public sealed class ProxyTests
{
    /// <summary>Round-robin over three reaches each several times.</summary>
    private const int RequestsPerLook = 30;

    [Theory]
    [InlineData("nginx", "nginx.pid", 2)]
    [InlineData("haproxy", "haproxy.pid", 1)]
    public async Task Requests_reach_the_healthy_instances_and_no_others(string proxy, string pidFile, int processes)
    {
        Testbed.Program(proxy);
        string folder = Examples.Copy(proxy);
        int port = Ports.Take();
        var http = new HttpClient { BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}")) };
        http.DefaultRequestHeaders.ConnectionClose = true;
        await using var agent = new AgentProcess("proxied", folder, "-server", "-bootstrap");
        await agent.StartWithLeaderAsync();
        await using var one = new Instance("web1");
        await using var two = new Instance("web2");
        await using var three = new Instance("web3");
        await one.RegisterAsync(agent);
        await two.RegisterAsync(agent);
        TemplateProcess template = TemplateProcess.Start(
            folder, agent.Http.BaseAddress!.Authority, ["-config", "template.hcl"], ("PORT", port.ToString(CultureInfo.InvariantCulture)));
        try
        {
            await SettlesAsync("web1", "web2");

            await three.RegisterAsync(agent);
            await SettlesAsync("web1", "web2", "web3");

            await one.DeregisterAsync(agent);
            await SettlesAsync("web2", "web3");
            int reached = one.Requests;
            Assert.Equal(["web2", "web3"], await LookAsync(http, 10 * RequestsPerLook));
            Assert.Equal(reached, one.Requests);

            await two.CheckAsync(agent, "fail");
            await SettlesAsync("web3");

            await two.CheckAsync(agent, "pass");
            await SettlesAsync("web2", "web3");

            await two.DeregisterAsync(agent);
            await three.DeregisterAsync(agent);
            await SettlesAsync("503");

            await one.RegisterAsync(agent);
            await SettlesAsync("web1");
            Assert.Equal(12, await template.SignalAsync("TERM"));

            // A reload is over when what ran before it is gone: until then both may answer.
            Task SettlesAsync(params string[] expected)
            {
                string[] last = [];
                return Eventually.TrueAsync(
                    "answers come from " + string.Join(", ", expected),
                    async () =>
                    {
                        last = await LookAsync(http, RequestsPerLook);
                        return last.SequenceEqual(expected, StringComparer.Ordinal) && ProcessesOf(proxy, folder) == processes;
                    },
                    () => $"but from {string.Join(", ", last)}, {ProcessesOf(proxy, folder)} processes\n{template.Log}");
            }
        }
        finally
        {
            await template.DisposeAsync();
            http.Dispose();
            await StopAsync(Path.Combine(folder, pidFile));
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>How many of a program run in a folder. Proxies rename themselves, so that the kernel's name counts.</summary>
    private static int ProcessesOf(string program, string folder)
    {
        return Directory.GetDirectories("/proc").Count(process => char.IsAsciiDigit(Path.GetFileName(process)[0]) && IsIn(process, program, folder));
    }

    private static bool IsIn(string process, string program, string folder)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "comm")).TrimEnd() == program
                && Directory.ResolveLinkTarget(Path.Combine(process, "cwd"), returnFinalTarget: false)?.FullName == folder;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // It has gone meanwhile, or is another user's.
            return false;
        }
    }

    /// <summary>Who answers, sorted; a status where it is no success.</summary>
    private static async Task<string[]> LookAsync(HttpClient http, int requests)
    {
        var seen = new SortedSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < requests; i++)
        {
            using HttpResponseMessage answer = await http.GetAsync("/");
            seen.Add(answer.StatusCode == HttpStatusCode.OK
                ? await answer.Content.ReadAsStringAsync()
                : ((int)answer.StatusCode).ToString(CultureInfo.InvariantCulture));
        }

        return [.. seen];
    }

    private static async Task StopAsync(string pidFile)
    {
        if (!File.Exists(pidFile))
        {
            return;
        }

        foreach (string pid in (await File.ReadAllTextAsync(pidFile)).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            using Process kill = Process.Start("kill", ["-TERM", pid]);
            await kill.WaitForExitAsync();
            await Eventually.TrueAsync("the proxy ends", () => Task.FromResult(!Directory.Exists("/proc/" + pid)));
        }
    }
}
