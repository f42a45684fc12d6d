using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.OtherSystems;

/// <summary>What must work on every system. The commands for the shell mean the same to <c>sh</c> and to <c>cmd.exe</c>.</summary>
public abstract class SessionTests(Workstation station) : IAsyncDisposable
{
    protected Workstation Station => station;

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return station.DisposeAsync();
    }

    [Fact]
    public async Task A_development_agent_serves_names_keys_and_the_web_UI()
    {
        AgentProcess agent = await StartDevelopmentAgentAsync();
        await agent.PutAsync("agent/service/register", """{"Name": "web", "Port": 8080}""");
        await station.RunAsync(0, "kv", "put", "greeting", "hello");

        Assert.Equal("hello", await agent.Http.GetStringAsync("/v1/kv/greeting?raw"));
        Assert.Equal(IPAddress.Loopback, await ResolveWebAsync(agent));
        Assert.Contains("<script", await agent.Http.GetStringAsync("/ui/"));
        JsonNode host = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/agent/host"))!;
        Assert.True((long)host["Memory"]!["total"]! > 0 && (long)host["Disk"]!["total"]! > 0, host.ToString());
        Assert.Empty(host["CPU"]!.AsArray());

        // Under Wine, the command can need more than its default timeout to compile its own code.
        BackgroundProcess? status = null;
        await Eventually.TrueAsync(
            "consul status finds no problem",
            async () =>
            {
                status = station.Start("status", "-timeout=50s");
                return await status.WaitForExitAsync() == 0;
            },
            () => $"{status?.Log}\n{agent.Log}");
    }

    [Fact]
    public async Task A_single_server_keeps_its_data_when_it_is_killed_and_restores_a_snapshot()
    {
        AgentProcess server = station.CreateAgent("-server", "-bootstrap");

        // Wine keeps the idle connections of a killed program open.
        server.Http.DefaultRequestHeaders.ConnectionClose = true;
        await server.StartWithLeaderAsync();
        await server.PutKeyAsync("greeting", "saved");
        await station.RunAsync(0, "snapshot", "save", "backup.snap");
        await server.PutKeyAsync("greeting", "later");

        await server.KillAsync();
        await server.StartWithLeaderAsync();
        Assert.Equal("later", await server.Http.GetStringAsync("/v1/kv/greeting?raw"));
        await station.RunAsync(0, "snapshot", "restore", "backup.snap");
        Assert.Equal("saved", await server.Http.GetStringAsync("/v1/kv/greeting?raw"));
    }

    [Fact]
    public async Task Script_checks_report_their_exit_code_and_time_out()
    {
        AgentProcess agent = await StartDevelopmentAgentAsync();
        await ExpectCheckAsync(agent, station.InShell("echo fine"), "60s", "passing", "fine");
        await ExpectCheckAsync(agent, station.InShell("echo slow>&2&& exit 1"), "60s", "warning", "slow");
        await ExpectCheckAsync(agent, ["absent-program"], "60s", "critical", "executable file not found");
        string endless = station.IsWindows ? "for /l %i in (0,0,1) do @ping -n 600 127.0.0.1" : "sleep 600";
        await ExpectCheckAsync(agent, station.InShell(endless), "1s", "critical", "Timed out");
    }

    [Fact]
    public async Task A_script_gets_each_argument_as_one()
    {
        AgentProcess agent = await StartDevelopmentAgentAsync();
        string script = await station.WriteScriptAsync("echo [%~1] [%~2] [%~3]", "echo \"[$1] [$2] [$3]\"");
        await ExpectCheckAsync(agent, [script, "a=b", "c d", "e,f"], "60s", "passing", "[a=b] [c d] [e,f]");
    }

    [Fact]
    public async Task A_lock_runs_its_command_and_reports_its_failure()
    {
        await StartDevelopmentAgentAsync();
        await station.RunAsync(0, "lock", "job", "consul kv put \"a key\" \"a value\"");
        await station.RunAsync(0, "lock", "-shell=false", "job", "consul", "kv", "put", "quoted", "a \"b\" c\\");

        Assert.Equal("a value\n", await station.RunAsync(0, "kv", "get", "a key"));
        Assert.Equal("a \"b\" c\\\n", await station.RunAsync(0, "kv", "get", "quoted"));
        Assert.Contains("exit status 7", await station.RunAsync(2, "lock", "-child-exit-code", "job", "exit 7"));
    }

    /// <summary>The shell's child has the output of <c>consul lock</c> too, so the wait ends only when both have exited.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_descendant_outlives_the_lock(bool isKilled)
    {
        AgentProcess agent = await StartDevelopmentAgentAsync();
        BackgroundProcess holder = station.Start("lock", "-verbose", "job", "consul monitor -log-level=debug && echo done");
        await holder.WaitUntilAsync("the command runs", async () =>
        {
            await agent.PutKeyAsync("logged", "value");
            return holder.Log.Contains("/v1/kv/logged", StringComparison.Ordinal);
        });

        if (isKilled)
        {
            await holder.KillAsync();
        }
        else
        {
            await station.RunAsync(0, "kv", "delete", "job/.lock");
            await holder.WaitForExitAsync();
            Assert.Contains("Lock lost", holder.Log);
        }
    }

    [Theory]
    [InlineData("rename")]
    [InlineData("inplace")]
    public async Task A_template_follows_a_key_and_runs_its_command_at_each_change(string writeMode)
    {
        AgentProcess agent = await StartDevelopmentAgentAsync();
        await File.WriteAllTextAsync(station.PathOf("config.hcl"), $$$"""
            template {
              contents    = "{{ key \"greeting\" }}"
              write_mode  = "{{{writeMode}}}"
              destination = "out/greeting.txt"
              perms       = 0600
              backup      = true
              command     = "consul kv put copy @out/greeting.txt"
            }
            """);
        BackgroundProcess runner = station.Start("template", "-config=config.hcl");
        foreach (string value in new[] { "first", "second" })
        {
            await agent.PutKeyAsync("greeting", value);
            await runner.WaitUntilAsync("the command has run", async () => await agent.Http.GetStringAsync("/v1/kv/copy?raw") == value);
        }

        Assert.Equal("first", await File.ReadAllTextAsync(station.PathOf("out/greeting.txt.bak")));
        Assert.Equal(2, Directory.GetFiles(station.PathOf("out")).Length);
    }

    /// <summary>A batch file runs in <c>cmd.exe</c>, whose child holds the runner's output until it exits.</summary>
    [Fact]
    public async Task A_script_that_times_out_leaves_no_program_behind()
    {
        string script = await station.WriteScriptAsync("ping -n 600 127.0.0.1", "exec sleep 600");
        await File.WriteAllTextAsync(station.PathOf("config.hcl"), $$"""
            template { contents = "a" destination = "a" exec { command = ["{{script}}", "argument"] timeout = "3s" } }
            """);
        BackgroundProcess runner = station.Start("template", "-config=config.hcl", "-once");

        Assert.NotEqual(0, await runner.WaitForExitAsync());
        Assert.Contains("did not exit within", runner.Log);
    }

    [Theory]
    [InlineData("template { contents = \"a\" destination = \"a\" user = \"0\" }", "can be set only on Linux")]
    [InlineData("exec { command = \"consul version\" reload_signal = \"SIGUSR1\" }", "this system cannot send SIGUSR1")]
    public async Task A_template_setting_that_needs_Linux_is_refused(string config, string expected)
    {
        await File.WriteAllTextAsync(station.PathOf("config.hcl"), config + "\ntemplate { contents = \"b\" destination = \"b\" }");
        BackgroundProcess runner = station.Start("template", "-config=config.hcl", "-once");
        Assert.NotEqual(0, await runner.WaitForExitAsync());
        Assert.Contains(expected, runner.Log);
    }

    protected static async Task ExpectCheckAsync(AgentProcess agent, string[] command, string timeout, string status, string output)
    {
        await agent.PutAsync(
            "agent/check/register", JsonSerializer.Serialize(new { Name = "script", Args = command, Interval = "1s", Timeout = timeout }));
        JsonNode? seen = null;
        await Eventually.TrueAsync($"the check is {status}", IsAsExpectedAsync, () => $"{seen}\n{agent.Log}");

        async Task<bool> IsAsExpectedAsync()
        {
            seen = JsonNode.Parse(await agent.Http.GetStringAsync("/v1/agent/checks"))!["script"]!;
            return (string)seen["Status"]! == status && ((string)seen["Output"]!).Contains(output, StringComparison.Ordinal);
        }
    }

    /// <summary>The address is at the end of a reply with one A record.</summary>
    private static async Task<IPAddress> ResolveWebAsync(AgentProcess agent)
    {
        byte[] query = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 3, .. "web"u8, 7, .. "service"u8, 6, .. "consul"u8, 0, 0, 1, 0, 1];
        using var client = new UdpClient(agent.Address, agent.DnsPort);
        await client.SendAsync(query);
        return new IPAddress((await client.ReceiveAsync().InTimeAsync()).Buffer[^4..]);
    }

    protected async Task<AgentProcess> StartDevelopmentAgentAsync()
    {
        AgentProcess agent = station.CreateAgent("-dev", "-enable-script-checks");
        await agent.StartWithLeaderAsync();
        await agent.WaitUntilRegisteredAsync();
        return agent;
    }
}
