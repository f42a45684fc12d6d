namespace K8sConsul.EndToEnd.Tests.Templates;

/// <summary>Templates and settings that users of consul-template have reported. Numbers are issues of hashicorp/consul-template.</summary>
public sealed class UserTemplateTests : IAsyncLifetime
{
    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly AgentProcess _agent;

    public UserTemplateTests() => _agent = new AgentProcess("templates", _shell.Directory, "-dev");

    public async ValueTask InitializeAsync()
    {
        await _agent.StartWithLeaderAsync();
        await _agent.PutKeyAsync("value", "v1");
    }

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        _shell.Dispose();
    }

    /// <summary>An unset variable must not list the whole store.</summary>
    [Theory]
    [InlineData("service")]
    [InlineData("service (env \"NOT_SET\")")]
    [InlineData("tree (env \"NOT_SET\")")]
    [InlineData("ls (env \"NOT_SET\")")]
    [InlineData("plugin (env \"NOT_SET\")")]
    [InlineData("connect (env \"NOT_SET\")")]
    [InlineData("caLeaf (env \"NOT_SET\")")]
    public async Task An_empty_argument_gives_an_empty_result(string call)
    {
        await WriteAsync("in", "{{ if " + call + " }}some{{ else }}none{{ end }}");
        await RunAsync("-once", "-template=in:out");
        Assert.Equal("none", await ReadAsync("out"));
    }

    /// <summary>1858.</summary>
    [Fact]
    public async Task A_Vault_flag_of_a_later_release_is_accepted()
    {
        await WriteAsync("in", "text");
        await RunAsync("-once", "-vault-transport-max-conns-per-host=4", "-template=in:out");
        Assert.Equal("text", await ReadAsync("out"));
    }

    /// <summary>1037, 1061, 1379.</summary>
    [Fact]
    public async Task An_existing_file_keeps_its_owner_and_its_mode_unless_one_is_given()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "changing a file's owner needs root");
        await _shell.RunAsync("for file in kept given; do echo old >$file; chmod 640 $file; chown 33:34 $file; done");
        await WriteAsync("config.hcl", """
            template { contents = "new" destination = "kept" }
            template { contents = "new" destination = "given" perms = "0600" backup = true }
            template { contents = "new" destination = "made/below/file" group = "34" }
            """);
        await RunAsync("-once", "-config=config.hcl");
        ShellResult files = await _shell.RunAsync("stat -c '%a %u:%g' kept given given.bak made/below/file");
        Assert.Equal("640 33:34\n600 33:34\n640 33:34\n644 0:34\n", files.Output);
    }

    /// <summary>175.</summary>
    [Fact]
    public async Task A_reload_reads_a_changed_template_and_keeps_the_former_in_place_of_a_broken_one()
    {
        await WriteAsync("in", """A {{ key "value" }}""");
        await using TemplateProcess template = Start("-template=in:out");
        await ContainsAsync(template, "out", "A v1");
        await WriteAsync("in", """B {{ key "value" }}""");
        await template.SendAsync("HUP");
        await ContainsAsync(template, "out", "B v1");
        await WriteAsync("in", "{{ broken");
        await template.SendAsync("HUP");
        await template.SaysAsync("(config) refused");
        await _agent.PutKeyAsync("value", "v2");
        await ContainsAsync(template, "out", "B v2");
    }

    /// <summary>998, 1140, 1799, 2030.</summary>
    [Fact]
    public async Task With_a_wait_only_changed_templates_render_and_their_shared_command_runs_once()
    {
        await WriteAsync("config.hcl", """
            wait { min = "1s" max = "4s" }
            template { contents = "{{ timestamp \"unix\" }}" destination = "stamp" command = "echo stamp >>commands" }
            template { contents = "{{ key \"value\" }}" destination = "one" command = "echo reload >>commands" }
            template { contents = "{{ key \"value\" }}-two" destination = "two" command = "echo reload >>commands" }
            template { contents = "{{ key \"value\" }}-last" destination = "last" command = "echo last >>commands" }
            """);
        await using TemplateProcess template = Start("-config=config.hcl");
        await ContainsAsync(template, "commands", "stamp\nreload\nlast\n");
        await _agent.PutKeyAsync("value", "v2");
        await ContainsAsync(template, "commands", "stamp\nreload\nlast\nreload\nlast\n");
        Assert.Equal(("v2", "v2-two"), (await ReadAsync("one"), await ReadAsync("two")));
    }

    private TemplateProcess Start(params string[] arguments) =>
        TemplateProcess.Start(_shell.Directory, $"127.0.0.1:{_agent.HttpPort}", arguments);

    private async Task RunAsync(params string[] arguments)
    {
        await using TemplateProcess template = Start(arguments);
        Assert.True(await template.EndAsync() == 0, template.Log);
    }

    private Task ContainsAsync(TemplateProcess template, string name, string text) =>
        Eventually.TrueAsync($"{name} contains {text}", async () => await ReadAsync(name) == text, () => template.Log);

    private Task<string> ReadAsync(string name) => File.ReadAllTextAsync(Path.Combine(_shell.Directory, name));

    private Task WriteAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(_shell.Directory, name), text);
}
