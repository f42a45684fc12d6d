using System.Text;
using K8sConsul.Cli.Hints;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Hints;

public sealed class HintTests
{
    /// <summary>Commands that need no agent, and so get no address.</summary>
    private const string NoAgent = "unix:///nonexistent/consul.sock";

    [Theory]
    [InlineData(500, "No cluster leader", "consul status")]
    [InlineData(500, "no server has given this agent a certificate yet (auto_encrypt)", "SIGHUP")]
    [InlineData(500, "rpc error making call: No cluster leader", "no leader")]
    [InlineData(500, "No known Consul servers", "retry_join")]
    [InlineData(500, "No path to datacenter", "consul catalog datacenters")]
    [InlineData(500, "no space left on device: the server's data directory is full", "Free disk space")]
    [InlineData(500, "leadership lost while committing log", "may or may not")]
    [InlineData(500, "leadership lost while committing log: the server's storage failed: flush /data/wal: I/O error", "Repair its disk")]
    [InlineData(400, "Client sent an HTTP request to an HTTPS server.\n", "https://")]
    [InlineData(401, "ACL support disabled", "acl.enabled")]
    [InlineData(403, "ACL not found", "has expired")]
    [InlineData(403, "ACL system must be bootstrapped before making any requests that require authorization: ACL not found", "acl bootstrap")]
    [InlineData(403, "Permission denied: anonymous token lacks permission 'key:read'", "no ACL token")]
    [InlineData(403, "Permission denied: token with AccessorID 'a' lacks permission 'key:read' on \"ACL not found\"", "lacks a permission")]
    [InlineData(429, "rate limit exceeded, try a different server", "limits.request_limits")]
    [InlineData(503, "rate limit exceeded, try again later", "limits.request_limits")]
    [InlineData(429, "", "limits.rpc_rate")]
    [InlineData(429, "Not enough memory: other responses use the 8 MiB that this agent has for them; try again", "Try again")]
    [InlineData(507, "Not enough memory: the data has reached the 64 MiB that it may take", "Raise the memory limit")]
    public async Task A_refusal_is_followed_by_its_reason_and_the_next_step(int status, string body, string step)
    {
        await using HttpPeer agent = Refusing(status, body);
        foreach (string line in new[] { "kv get a", "kv put a b", "intention list", "snapshot restore /dev/null", "monitor", "lock a true" })
        {
            RunResult result = await RawRun.OfAsync(agent.Address, line);
            string[] parts = result.Error.Split("Hint: ");
            Assert.True(parts.Length == 2, $"{line}: {result.Error}");
            Assert.Contains($"Unexpected response code: {status}", parts[0], StringComparison.Ordinal);
            Assert.Contains(body, parts[0], StringComparison.Ordinal);
            Assert.Contains(step, parts[1], StringComparison.Ordinal);
            Assert.Equal(1, result.ExitCode);
        }
    }

    [Theory]
    [InlineData("ACL not found", "no auth method of that name")]
    [InlineData("Permission denied", "No binding rule")]
    [InlineData("ACL system must be bootstrapped before making any requests that require authorization: ACL not found", "acl bootstrap")]
    public async Task A_refused_login_does_not_ask_for_a_token(string body, string step)
    {
        await using HttpPeer agent = Refusing(403, body);
        RunResult result = await RawRun.OfAsync(agent.Address, "login -type=oidc -method=sso -token-sink-file=unused");
        Assert.Contains(step, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("CONSUL_HTTP_TOKEN", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http", "dial tcp 127.0.0.1:1: connect: connection refused", "No agent is listening")]
    [InlineData("http", "dial tcp: lookup nowhere: no such host", "host name")]
    [InlineData("http", "dial tcp 10.0.0.1:8500: connect: no route to host", "firewall")]
    [InlineData("http", "dial unix /run/consul.sock: connect: permission denied", "unix_sockets")]
    [InlineData("http", "dial tcp 127.0.0.1:8500: connect: connection reset by peer", "http_max_conns_per_client")]
    [InlineData("https", "EOF", "http_max_conns_per_client")]
    [InlineData("http", "EOF", "HTTP port")]
    [InlineData("https", "EOF", "-client-cert")]
    [InlineData("https", "remote error: tls: certificate required", "-client-cert")]
    [InlineData("https", "x509: certificate signed by unknown authority", "-ca-file")]
    [InlineData("https", "x509: certificate has expired or is not yet valid", "renew")]
    [InlineData("https", "x509: certificate is valid for localhost, not consul.example", "-tls-server-name")]
    [InlineData("https", "http: server gave HTTP response to HTTPS client", "plain HTTP")]
    public void A_failed_connection_has_a_next_step(string scheme, string cause, string step)
    {
        string? hint = ErrorHints.For($"Error querying agent: Get \"{scheme}://a:1/v1/agent/self\": {cause}", canReadStale: false);
        Assert.Contains(step, hint, StringComparison.Ordinal);
    }

    [Fact]
    public void A_TLS_alert_is_not_blamed_on_the_limit_of_connections()
    {
        const string Cause = "remote error: tls: error:0A000410:SSL routines::sslv3 alert handshake failure";
        string? hint = ErrorHints.For($"Error: Get \"https://a:1/v1/kv/a\": {Cause}", canReadStale: false);
        Assert.Contains("-client-cert", hint, StringComparison.Ordinal);
        Assert.DoesNotContain("http_max_conns_per_client", hint, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Error! No key exists at: No cluster leader")]
    [InlineData("Error! No key exists at: Unexpected response code: ")]
    [InlineData("Error joining: Unexpected response code: 500 (Failed to join a: dial tcp a:8301: connect: connection refused)")]
    [InlineData("Error: Unexpected response code: 404 (Unknown check ID \"ACL not found\")")]
    public void Similar_words_in_another_error_get_no_hint(string message)
    {
        Assert.Null(ErrorHints.For(message, canReadStale: true));
    }

    [Fact]
    public async Task Maintenance_of_an_unknown_instance_says_how_to_find_its_ID_and_agent()
    {
        await using HttpPeer agent = Refusing(404, "No service registered with ID \"shop\"");
        RunResult result = await RawRun.OfAsync(agent.Address, "maint -enable -service=shop");
        Assert.Contains("Hint: Give the ID of the instance", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv get", "a")]
    [InlineData("kv export", "a")]
    [InlineData("kv history", "a")]
    [InlineData("kv retention list", "")]
    [InlineData("kv ttl", "a")]
    [InlineData("catalog nodes", "")]
    [InlineData("catalog services", "")]
    [InlineData("health", "web")]
    [InlineData("session list", "")]
    [InlineData("query list", "")]
    [InlineData("config list", "-kind=mesh")]
    [InlineData("config read", "-kind=mesh -name=mesh")]
    [InlineData("intention list", "")]
    [InlineData("intention match", "a")]
    [InlineData("intention get", "a b")]
    [InlineData("intention check", "a b")]
    [InlineData("acl token list", "")]
    [InlineData("acl token read", "-self")]
    [InlineData("acl policy read", "-name=a")]
    [InlineData("acl role read", "-id=a")]
    [InlineData("peering list", "")]
    [InlineData("connect ca get-config", "")]
    [InlineData("operator raft list-peers", "")]
    [InlineData("operator autopilot get-config", "")]
    [InlineData("operator autopilot state", "")]
    [InlineData("operator usage instances", "")]
    public async Task Without_a_leader_a_read_suggests_stale_and_then_uses_it(string command, string arguments)
    {
        List<string> targets = [];
        await using HttpPeer agent = Refusing(500, "No cluster leader", targets);
        Assert.Contains("Add -stale", (await RawRun.OfAsync(agent.Address, $"{command} {arguments}")).Error, StringComparison.Ordinal);

        targets.Clear();
        RunResult again = await RawRun.OfAsync(agent.Address, $"{command} -stale {arguments}");
        Assert.DoesNotContain("Add -stale", again.Error, StringComparison.Ordinal);
        Assert.Contains("stale", targets[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv put a b")]
    [InlineData("kv delete a")]
    [InlineData("acl token create -policy-name=a")]
    [InlineData("members")]
    public async Task Stale_is_not_suggested_where_it_cannot_help(string line)
    {
        await using HttpPeer agent = Refusing(500, "No cluster leader");
        RunResult result = await RawRun.OfAsync(agent.Address, line);
        Assert.EndsWith("Hint: The servers have no leader. Run \"consul status\" to see why.\n", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv get -recurs a", "flag provided but not defined: -recurs\nHint: Did you mean -recurse? Run \"consul kv get -h\"")]
    [InlineData("validate -bogus", "flag provided but not defined: -bogus\nHint: Run \"consul validate -h\"")]
    [InlineData("lock -n=x", "invalid value \"x\" for flag -n: parse error\nHint: Run \"consul lock -h\"")]
    public async Task A_wrong_flag_gives_the_error_and_one_hint(string line, string error)
    {
        Assert.Equal(new RunResult(string.Empty, error + " to list the options.\n", 1), await RawRun.OfAsync(NoAgent, line));
    }

    [Theory]
    [InlineData("")]
    [InlineData("kv")]
    [InlineData("acl token create")]
    public async Task Help_before_a_command_is_the_same_as_its_help_flag(string command)
    {
        RunResult help = await RawRun.OfAsync(NoAgent, $"help {command}");
        Assert.Equal(await RawRun.OfAsync(NoAgent, $"{command} -h"), help);
        Assert.Equal(0, help.ExitCode);
    }

    [Fact]
    public async Task Help_shows_the_defaults()
    {
        string help = (await RawRun.OfAsync(NoAgent, "dev -h")).Output;
        Assert.All(["3", "8500", "\"dc1\""], value => Assert.Matches($@"Default:\s+{value}\.", help));
    }

    private static HttpPeer Refusing(int status, string body, List<string>? targets = null) => new(request =>
    {
        targets?.Add(request.Target);
        return Task.FromResult(new PeerAnswer(status, [], Encoding.UTF8.GetBytes(body)));
    })
    { HasAcls = true };
}
