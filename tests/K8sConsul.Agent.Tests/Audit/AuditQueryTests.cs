using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>Runs the manual's query for the changes of <c>app/port</c> on the files of real agents.</summary>
[CiTier]
public sealed class AuditQueryTests(AuditedAgents agents) : IClassFixture<AuditedAgents>
{
    private static readonly (string Line, string? Body)[] _changes =
    [
        ("PUT kv/app/port", "1"),
        ("PUT kv/app%2Fport?cas=0", "2"),
        ("PUT kv/app/port?acquire=none", null),
        ("PUT kv-ttl/app/port?ttl=1h", "3"),
        ("DELETE kv/app/port", null),
        ("DELETE kv/app/?recurse", null),
        ("DELETE kv/ap?recurse", null),
        ("DELETE kv/?recurse", null),
        ("PUT txn", """[{"KV":{"Verb":"get","Key":"other"}},{"KV":{"Verb":"set","Key":"app/port"}}]"""),
        ("PUT txn", """[{"KV":{"Verb":"delete-tree","Key":"app/"}}]"""),
        ("PUT snapshot", "no archive"),
    ];

    private static readonly (string Line, string? Body)[] _others =
    [
        ("GET kv/app/port", null),
        ("PUT kv/app/portal", "1"),
        ("DELETE kv/app/", null),
        ("DELETE kv/apple?recurse", null),
        ("PUT txn", """[{"KV":{"Verb":"get-tree","Key":"app/"}},{"KV":{"Verb":"check-not-exists","Key":"app/port"}}]"""),
        ("PUT config", """{"Kind":"service-defaults","Name":"app/port"}"""),
    ];

    [Fact]
    public async Task The_query_finds_each_attempt_to_change_the_key_and_nothing_else()
    {
        Testbed.Program("jq");
        string query = (await File.ReadAllTextAsync(Checkout.File("docs/operate/audit.md"))).Split("```sh\n")[1].Split("```")[0];

        // Each request has a token of its own, whose description names it in the output.
        object[] policies = await agents.Server.LinkAsync("""key_prefix "" { policy = "write" }""");
        foreach ((string line, string? body) in _others.Concat(_changes))
        {
            JsonNode token = await agents.Server.JsonAsync("PUT acl/token", new { Description = line + body, Policies = policies });
            await agents.Client.SendAsync(token.Text("SecretID"), line, body);
        }

        using var shell = new Shell("/bin/false");
        foreach (AuditTrail trail in new[] { agents.OfClient, agents.OfServer })
        {
            await Eventually.TrueAsync(() => Completed(trail) == _others.Length + _changes.Length, "all requests are logged");
            string text = trail.Text;
            await File.WriteAllTextAsync(Path.Combine(shell.Directory, "audit.json"), text[..(text.LastIndexOf('\n') + 1)]);

            ShellResult result = await shell.RunAsync(query);

            Assert.Equal((0, string.Empty), (result.ExitCode, result.Error));
            IEnumerable<string> found = result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => JsonNode.Parse(line)![1].Text("description"));
            Assert.Equivalent(_changes.Select(static change => change.Line + change.Body), found, strict: true);
        }
    }

    private static int Completed(AuditTrail trail) => trail.Text.Split('\n').SkipLast(1)
        .Select(static line => JsonNode.Parse(line)!["payload"]!)
        .Count(static payload => payload["response"] is not null
            && payload["auth"].Text("description").Split(' ')[0] is "GET" or "PUT" or "DELETE");
}
