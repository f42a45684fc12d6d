using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Warnings;

/// <summary>A command that leaves something undone says so on standard error, and keeps its output and its exit code.</summary>
public sealed class WriteWarningTests(SecuredAgent agent) : IClassFixture<SecuredAgent>
{
    private const string UnknownId = "99999999-0000-0000-0000-000000000009";

    [Theory]
    [InlineData("kv delete nowhere", "The key \"nowhere\" does not exist, so nothing was deleted.")]
    [InlineData("kv delete größe%41", "The key \"größe%41\" does not exist")]
    [InlineData("kv delete app/", "The keys below \"app/\" remain.")]
    [InlineData("kv delete app", "The keys below \"app/\" remain.")]
    [InlineData("kv delete -recurse nowhere/", "No key begins with \"nowhere/\"")]
    [InlineData("kv put late -flags=3", "-flags follows an argument")]
    [InlineData("kv put -modify-index=5 unchecked a", "Without -cas, -modify-index is ignored.")]
    [InlineData("kv put -session=" + UnknownId + " unlocked a", "-session is ignored.")]
    [InlineData("kv import []", "The data has no keys")]
    [InlineData("services deregister -id=web-1", "This agent has no service with the ID \"web-1\"")]
    [InlineData("maint -disable", "The node is not in maintenance")]
    [InlineData("maint -disable web-1", "the argument after them is ignored")]
    [InlineData("config delete -kind=service-defaults -name=db", "The config entry \"service-defaults/db\" does not exist")]
    [InlineData("peering delete -name=west", "The peering \"west\" does not exist")]
    [InlineData("acl policy delete -id=" + UnknownId, "There is no such policy")]
    [InlineData("acl role delete -id=" + UnknownId, "There is no such role")]
    [InlineData("acl token delete -id=" + UnknownId, "There is no such token")]
    [InlineData("acl binding-rule delete -id=" + UnknownId, "There is no such binding rule")]
    [InlineData("acl auth-method delete -name=sso", "There is no such auth method")]
    [InlineData("acl policy create -name=typo -rules=key_prefx{policy=\"write\"}", "Unknown ACL resource \"key_prefx\": it is ignored.")]
    [InlineData("operator autopilot set-config", "No option names a setting")]
    public async Task What_a_write_left_undone_is_a_warning(string line, string warning)
    {
        RunResult result = await RunAsync(line);

        Assert.Contains(result.Error.Split('\n'), text => IsWarning(text) && text.Contains(warning, StringComparison.Ordinal));
        Assert.DoesNotContain("Warning", result.Output, StringComparison.Ordinal);
        Assert.Equal(0, result.ExitCode);
    }

    [Theory]
    [InlineData("kv put one a", "kv delete one")]
    [InlineData("kv put tree/a a", "kv delete -recurse tree/")]
    [InlineData("kv put empty/", "kv delete empty/")]
    [InlineData("kv put -- dashes -flags=3", "kv put negative -3")]
    [InlineData("services register -name=cache", "services deregister -id=cache")]
    [InlineData("acl policy create -name=good -rules=operator=\"read\"", "acl policy delete -name=good")]
    [InlineData("reload", "lock locked true -verbose")]
    public async Task A_write_that_does_what_it_says_has_no_warning(string first, string second)
    {
        foreach (RunResult result in new[] { await RunAsync(first), await RunAsync(second) })
        {
            Assert.Equal((0, string.Empty), (result.ExitCode, result.Error));
        }
    }

    [Fact]
    public async Task Maintenance_that_is_enabled_again_keeps_its_reason()
    {
        await RunAsync("services register -name=batch");
        RunResult first = await RunAsync("maint -enable -service=batch -reason=first");
        Assert.Equal((0, string.Empty), (first.ExitCode, first.Error));

        Assert.Contains("in maintenance already", (await RunAsync("maint -enable -service=batch -reason=second")).Error);
    }

    [Fact]
    public async Task A_token_does_not_learn_of_keys_that_it_may_not_delete()
    {
        const string Token = "11111111-0000-0000-0000-000000000003";
        await RunAsync("acl policy create -name=one-key -rules=key{app{policy=\"write\"}}");
        await RunAsync("acl token create -policy-name=one-key -secret=" + Token);

        RunResult result = await RawRun.OfAsync(agent.Address, "kv delete app", ("CONSUL_HTTP_TOKEN", Token));

        Assert.Equal("Warning: The key \"app\" does not exist, so nothing was deleted.\n", result.Error);
    }

    [Fact]
    public async Task A_long_warning_is_cut_and_a_misplaced_secret_is_not_repeated()
    {
        string cut = (await RunAsync("kv delete " + new string('ä', 1000))).Error;
        Assert.EndsWith("ä...\n", cut, StringComparison.Ordinal);

        RunResult misplaced = await RunAsync("kv put secret -token=hunter2");
        Assert.Contains("-token", misplaced.Error);
        Assert.DoesNotContain("hunter2", misplaced.Error);
    }

    [Fact]
    public async Task A_file_with_only_a_service_is_validated_alone()
    {
        string file = agent.PathOf("web.hcl");
        await File.WriteAllTextAsync(file, """service { name = "web" check { args = ["true"] interval = "5s" } }""");
        RunResult valid = await RunAsync("validate " + file);
        Assert.Equal((0, "Configuration is valid!\n"), (valid.ExitCode, valid.Output));

        string folder = Directory.CreateDirectory(agent.PathOf("only-services")).FullName;
        File.Copy(file, Path.Combine(folder, "web.hcl"));
        Assert.Equal(1, (await RunAsync("validate " + folder)).ExitCode);

        await File.WriteAllTextAsync(file, "service {\n  name = \"web\"\n  prot = 80\n}");
        Assert.Contains("invalid config key service.prot (line 3; did you mean port?)", (await RunAsync("validate " + file)).Error);

        await File.WriteAllTextAsync(file, """server = true bind_addr = "127.0.0.1" service { name = "web" }""");
        Assert.Contains("data_dir cannot be empty", (await RunAsync("validate " + file)).Error);
    }

    private static bool IsWarning(string line) => line.StartsWith("Warning: ", StringComparison.Ordinal);

    private Task<RunResult> RunAsync(string line) => RawRun.OfAsync(agent.Address, line, ("CONSUL_HTTP_TOKEN", SecuredAgent.Management));
}
