using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Outages;

/// <summary>Agents that stand for the machines of the manual, and a terminal that runs a section's commands on one of them.</summary>
internal sealed class OutageSite : IAsyncDisposable
{
    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly List<AgentProcess> _agents = [];

    /// <summary>The working directory of the commands.</summary>
    public string Home => _shell.Directory;

    /// <summary>Environment variables of the commands.</summary>
    public List<(string Name, string Value)> Variables { get; } = [];

    /// <summary>Paths of the pages, and what they are in the test.</summary>
    public Dictionary<string, string> Paths { get; } = new(StringComparer.Ordinal);

    /// <summary>Commands for a service manager or another program that the test does not have, and what happens instead.</summary>
    public Dictionary<string, Func<Task>> StandIns { get; } = new(StringComparer.Ordinal);

    public string ConfigOf(string name) => Directory.CreateDirectory(Path.Combine(Home, name + ".d")).FullName;

    public string DataOf(string name) => Path.Combine(Home, name);

    public void Configure(string name, string file, string content) => File.WriteAllText(Path.Combine(ConfigOf(name), file), content);

    /// <summary>Starts an agent that joins the first one.</summary>
    /// <param name="servers">The number of servers to expect; 0 for a client agent.</param>
    public AgentProcess Start(string name, int servers, params string[] launcher)
    {
        Configure(
            name, "consul.hcl", $"data_dir = \"{DataOf(name)}\"\n" + (servers > 0 ? $"server = true\nbootstrap_expect = {servers}" : ""));
        string[] join = _agents.Count == 0 ? [] : ["-retry-join=" + _agents[0].LanAddress];
        var agent = new AgentProcess(name, Home, ["-config-dir=" + ConfigOf(name), .. join]) { Launcher = launcher };
        _agents.Add(agent);
        agent.Start();
        return agent;
    }

    /// <summary>Programs that are not native start slowly on a busy machine, so <c>consul status</c> gets more time.</summary>
    public Task<ShellResult> RunAsync(AgentProcess at, string command) =>
        RunExactAsync(at, Place(at, command).Replace("consul status", "consul status -timeout=30s", StringComparison.Ordinal));

    public Task<ShellResult> RunExactAsync(AgentProcess at, string command) =>
        _shell.RunAsync(command, [("CONSUL_HTTP_ADDR", $"{at.Address}:{at.HttpPort}"), .. Variables]);

    /// <summary>Repeats a command until it has this exit code and prints these lines among others.</summary>
    /// <param name="exitCode">Null accepts any.</param>
    public async Task UntilAsync(AgentProcess at, string command, int? exitCode, string lines = "")
    {
        ShellResult? last = null;
        await Eventually.TrueAsync(
            $"`{command}` prints\n{lines}\n",
            async () =>
            {
                last = await RunAsync(at, command);
                bool isExpected = (exitCode is null || last.ExitCode == exitCode) && Shows(last, Place(at, lines));
                await Task.Delay(isExpected ? TimeSpan.Zero : TimeSpan.FromSeconds(1));
                return isExpected;
            },
            () => $"{last}\n{at.Log}",
            2 * Eventually.Timeout);
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {command}\n{last!.Output}{last.Error}");
    }

    public Task UntilWellAsync(AgentProcess at) => UntilAsync(at, "consul status", exitCode: 0, "WELL: datacenter dc1 has no problems.");

    /// <summary>
    /// Runs the <c>console</c> blocks of a section of a page in docs/operate, and expects the datacenter to be well afterwards.
    /// </summary>
    /// <param name="exitCode">Of the section's <c>consul status</c>.</param>
    public async Task FollowAsync(AgentProcess at, string page, string heading, int exitCode)
    {
        await RunSectionAsync(at, page, heading, exitCode);
        await UntilWellAsync(at);
    }

    /// <summary>Like <see cref="FollowAsync"/>, for a section that does not end with a datacenter that is well.</summary>
    public async Task RunSectionAsync(AgentProcess at, string page, string heading, int exitCode)
    {
        IReadOnlyList<ConsoleStep> steps = await StepsOfAsync(page, heading);
        Assert.Equal("consul status", steps[0].Command);
        await UntilAsync(at, steps[0].Command, exitCode, steps[0].Output);
        foreach (ConsoleStep step in steps.Skip(1))
        {
            await RunStepAsync(at, step);
        }
    }

    /// <summary>Runs the <c>console</c> blocks of a section that does not begin with <c>consul status</c>.</summary>
    public async Task RunCommandsAsync(AgentProcess at, string page, string heading)
    {
        IReadOnlyList<ConsoleStep> steps = await StepsOfAsync(page, heading);
        Assert.NotEmpty(steps);
        foreach (ConsoleStep step in steps)
        {
            await RunStepAsync(at, step);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        _shell.Dispose();
    }

    private static async Task<IReadOnlyList<ConsoleStep>> StepsOfAsync(string page, string heading)
    {
        string text = await File.ReadAllTextAsync(Checkout.File("docs/operate/" + page));
        string section = text.Split("\n## ").Single(part => part.StartsWith(heading + "\n", StringComparison.Ordinal));
        IEnumerable<string> blocks = section.Split("```console\n").Skip(1).Select(static block => block.Split("```")[0]);
        return ConsoleStep.Parse(string.Concat(blocks));
    }

    private async Task RunStepAsync(AgentProcess at, ConsoleStep step)
    {
        if (StandIns.TryGetValue(step.Command, out Func<Task>? standIn))
        {
            await standIn();
        }
        else if (step.Command.Split(' ') is ["systemctl", string verb, "k8s-consul"])
        {
            if (verb is "stop" or "restart")
            {
                await at.SignalAsync("TERM");
            }

            if (verb is "start" or "restart")
            {
                await at.StartWithLeaderAsync();
            }
        }
        else if (step.Command.StartsWith("consul kv put ", StringComparison.Ordinal))
        {
            // A server tries its full disk again once a second.
            await UntilAsync(at, step.Command, exitCode: 0, step.Output);
        }
        else
        {
            ShellResult result = await RunAsync(at, step.Command);
            TestContext.Current.TestOutputHelper?.WriteLine($"$ {step.Command}\n{result.Output}{result.Error}");
            Assert.True(result.ExitCode == 0 && Shows(result, Place(at, step.Output)), $"`{step.Command}`: {result}");
        }
    }

    private string Place(AgentProcess at, string text) => Paths
        .Append(new("/etc/k8s-consul", ConfigOf(at.Name)))
        .Append(new("/var/lib/k8s-consul", at.DataDirectory))
        .Aggregate(text, static (placed, path) => placed.Replace(path.Key, path.Value, StringComparison.Ordinal));

    /// <summary>An ellipsis stands for any text within a line, and the width of a column does not count.</summary>
    private static bool Shows(ShellResult result, string lines) => lines
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => string.Join(" +", line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Regex.Escape)))
        .Select(static pattern => "^ *" + pattern.Replace("…", ".*", StringComparison.Ordinal) + "$")
        .All(pattern => Regex.IsMatch(result.Output + result.Error, pattern, RegexOptions.Multiline, Eventually.Timeout));
}
