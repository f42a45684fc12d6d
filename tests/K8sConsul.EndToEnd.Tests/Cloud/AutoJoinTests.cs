namespace K8sConsul.EndToEnd.Tests.Cloud;

/// <summary>Agents with the configurations of the manual, against moto. botocore checks the signature of every request.</summary>
[FullTier(Part.Integrations)]
public sealed class AutoJoinTests
{
    private const string Page = "docs/operate/auto-join.md";
    private const string Agent = "127.0.0.11";
    private const string AliveMembers = "consul members | grep -c alive";

    private static readonly string[] _servers = [Agent, "127.0.0.12", "127.0.0.13"];

    [Fact]
    public async Task Three_servers_find_each_other_beyond_the_first_page()
    {
        // The first page has only instances on which no agent runs.
        IEnumerable<string> addresses = Enumerable.Range(1, 120).Select(static i => $"127.0.1.{i}").Concat(_servers);
        await using var aws = new MockedAws(addresses.Select(static address => address + "=server").Append("127.0.0.14=other"));
        await aws.WaitUntilReadyAsync();
        aws.StartAgent("127.0.0.14");
        foreach (string server in _servers)
        {
            aws.StartAgent(server, "-server", "-bootstrap-expect=3", "-hcl=" + Documented("provider=aws"));
        }

        await aws.PrintsAsync(Agent, "consul operator raft list-peers | grep -cw true", "3");
        await aws.PrintsAsync(Agent, AliveMembers, "3");
        Assert.Contains("NextToken=", aws.MockLog);
        Assert.DoesNotContain("\" 401 ", aws.MockLog);
    }

    [Fact]
    public async Task Keys_and_commands_join_and_their_secrets_stay_hidden()
    {
        const string Query = "-retry-join=provider=aws region=eu-west-1 tag_key=consul tag_value=\"a b+é\" access_key_id=AKIAUSER";
        await using var aws = new MockedAws([Agent + "=a b+é"]);
        await aws.WaitUntilReadyAsync();
        await aws.RunAsync($"printf '#!/bin/sh\\necho {Agent}\\n' >list-servers && chmod +x list-servers");
        aws.StartAgent(Agent, "-server", "-bootstrap");
        aws.StartAgent("127.0.0.12", "-log-level=trace", Query + " secret_access_key=user/secret+key");
        aws.StartAgent("127.0.0.13", "-log-level=trace", "-hcl=" + Documented("exec=").Replace("/usr/local/bin", aws.Folder));
        aws.StartAgent("127.0.0.14", "-log-level=trace", Query + " secret_access_key=wrong/secret", "-retry-join=exec=ls -l /wrong/secret");

        await aws.PrintsAsync(Agent, AliveMembers, "3");
        await aws.PrintsAsync("127.0.0.14", "consul status | grep -q 'status 401: AuthFailure' && echo explained", "explained");
        ShellResult shown = await aws.RunAsync(
            """
            for agent in 12 13 14; do curl -fsS 127.0.0.$agent:8500/v1/agent/self || exit; done
            consul status; consul debug -duration=10s -interval=5s -archive=false -output=debug; grep -r '' debug
            """,
            "127.0.0.14");
        Assert.Matches("debug/.*secret_access_key=hidden", shown.Output);
        Assert.Contains("list-servers hidden", shown.Output);
        Assert.DoesNotMatch("(user|wrong)/secret|--role", shown.Output + aws.Logs);
    }

    [Fact]
    public async Task The_API_starts_no_command()
    {
        await using var aws = new MockedAws([]);
        await aws.WaitUntilReadyAsync();
        await aws.RunAsync("printf '#!/bin/sh\\ntouch \"$0.ran\"\\n' >command && chmod +x command");
        aws.StartAgent(Agent, "-server", "-bootstrap");
        await aws.PrintsAsync(Agent, AliveMembers, "1");

        ShellResult join = await aws.RunAsync($"consul join exec={aws.Folder}/command", Agent);

        Assert.Contains("Only an address can be joined", join.Error);
        Assert.False(File.Exists(Path.Combine(aws.Folder, "command.ran")));
    }

    private static string Documented(string form) =>
        Readme.BlocksOf(Page, "hcl").Single(block => block.Contains(form, StringComparison.Ordinal));
}
