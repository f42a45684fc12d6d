using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Watches;

/// <summary>Watches of the configuration in a running agent.</summary>
public sealed class ConfiguredWatchesTests
{
    private static readonly TimeSpan _timeout = Eventually.Timeout;

    [Fact]
    public async Task A_server_is_told_of_the_first_answer_of_changes_and_again_after_a_reload()
    {
        using var server = new HttpListener();
        string url = $"http://127.0.0.1:{Ports.Take(1)[0]}/";
        server.Prefixes.Add(url);
        server.Start();
        await using OurAgent agent = await OurAgent.StartAsync($$"""
            watches { type = "key" key = "colour" handler_type = "http" http_handler_config { path = "{{url}}changed" header { x-test = ["a"] } } }
            """);
        Assert.Equal("POST /changed application/json a null\n", await NextAsync(server));
        using HttpResponseMessage put = await agent.Http.PutAsync(new Uri("/v1/kv/colour", UriKind.Relative), new StringContent("red"));
        Assert.Contains("\"Key\":\"colour\"", await NextAsync(server), StringComparison.Ordinal);
        await agent.ReloadAsync();
        Assert.Contains("\"Value\":\"cmVk\"", await NextAsync(server), StringComparison.Ordinal);
    }

    /// <summary>The granted key is older than the one that was told, so the index of <c>?recurse</c> does not move.</summary>
    [Theory]
    [InlineData("keyprefix", "\"Key\":\"shop/web/port\"")]
    [InlineData("keychanges", "\"Deleted\":[\"shop/db/host\"]")]
    public async Task A_prefix_follows_the_rights_of_its_token(string type, string afterDeletion)
    {
        const string Root = "0c9b2f6e-51d3-4c7a-8e14-7a3f5d2b9c01";
        const string Reader = "0c9b2f6e-51d3-4c7a-8e14-7a3f5d2b9c02";
        const string Acls = $$"""acl { enabled = true default_policy = "deny" tokens { master = "{{Root}}" agent = "{{Root}}" } }""";
        using var server = new HttpListener();
        string url = $"http://127.0.0.1:{Ports.Take(1)[0]}/";
        server.Prefixes.Add(url);
        server.Start();
        await using OurAgent agent = await OurAgent.StartAsync(Acls, Root);
        await PutAsync("kv/shop/db/host", "db1");
        await PutAsync("kv/shop/web/port", "80");
        string policy = (string)JsonNode.Parse(await PutAsync("acl/policy", Policy("shop/web/")))!["ID"]!;
        await PutAsync("acl/token", $$"""{"SecretID": "{{Reader}}", "Policies": [{"Name": "shop"}]}""");
        await agent.ReloadAsync(Acls, $$"""
            ports { http = {{agent.Http.BaseAddress!.Port}} }
            watches { type = "{{type}}" prefix = "shop/" token = "{{Reader}}"
                      handler_type = "http" http_handler_config { path = "{{url}}" } }
            """);
        Assert.DoesNotContain("shop/db/host", await NextAsync(server), StringComparison.Ordinal);

        await PutAsync("acl/policy/" + policy, Policy("shop/"));
        Assert.Contains("\"Key\":\"shop/db/host\"", await NextAsync(server), StringComparison.Ordinal);

        using HttpResponseMessage deleted = await agent.Http.DeleteAsync(new Uri("/v1/kv/shop/db/host", UriKind.Relative));
        string told = await NextAsync(server);
        Assert.Contains(afterDeletion, told, StringComparison.Ordinal);
        Assert.DoesNotContain("\"Key\":\"shop/db/host\"", told, StringComparison.Ordinal);

        static string Policy(string prefix) => $$"""{"Name": "shop", "Rules": "key_prefix \"{{prefix}}\" { policy = \"read\" }"}""";

        async Task<string> PutAsync(string path, string body)
        {
            using var content = new StringContent(body);
            using HttpResponseMessage response = await agent.Http.PutAsync(new Uri("/v1/" + path, UriKind.Relative), content);
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task A_handler_that_has_failed_on_a_change_of_keys_gets_all_keys_at_the_next_one()
    {
        using var server = new HttpListener();
        string url = $"http://127.0.0.1:{Ports.Take(1)[0]}/";
        server.Prefixes.Add(url);
        server.Start();
        await using OurAgent agent = await OurAgent.StartAsync($$"""
            watches { type = "keychanges" prefix = "app/" handler_type = "http" http_handler_config { path = "{{url}}" } }
            """);
        await NextAsync(server);

        Assert.Equal("Full=false app/a", await ToldOfAsync("app/a", status: 500));
        Assert.Equal("Full=true app/a app/b", await ToldOfAsync("app/b", status: 200));
        Assert.Equal("Full=false app/c", await ToldOfAsync("app/c", status: 200));

        async Task<string> ToldOfAsync(string key, int status)
        {
            using var value = new StringContent("1");
            using HttpResponseMessage put = await agent.Http.PutAsync(new Uri("/v1/kv/" + key, UriKind.Relative), value);
            string call = await NextAsync(server, status);
            JsonNode told = JsonNode.Parse(call[call.IndexOf('{', StringComparison.Ordinal)..])!;
            return $"Full={told["Full"]} {string.Join(' ', told["Entries"]!.AsArray().Select(static entry => (string)entry!["Key"]!))}";
        }
    }

    [Fact]
    public async Task A_program_that_cannot_be_started_is_a_finding()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""watches { type = "key" key = "a" args = ["/no/program", "SECRET"] }""");
        string findings = string.Empty;

        await agent.UntilAsync("the failure is reported", async () =>
        {
            findings = await agent.Http.GetStringAsync(new Uri("/v1/agent/findings", UriKind.Relative));
            return findings.Contains("watch-program", StringComparison.Ordinal);
        });

        Assert.Contains("watch 1 (key)", findings, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET", findings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_reads_the_answer_and_knows_its_index()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs a POSIX shell");
        string file = Path.GetTempFileName();
        try
        {
            await using OurAgent agent = await OurAgent.StartAsync($$"""
                watches = [
                  { type = "service" service = "consul" args = ["sh", "-c", "cat >>{{file}}; echo index $CONSUL_INDEX >>{{file}}; exit 1"] },
                  { type = "key" key = "colour" handler = "cat >>{{file}}" },
                  { type = "nodes" args = ["no-such-program"] },
                ]
                """);
            await agent.UntilAsync("both programs have run", async () =>
                await File.ReadAllTextAsync(file) is { } text && text.Contains("index ", StringComparison.Ordinal) && text.Contains("null\n", StringComparison.Ordinal));
            await agent.UntilAsync("a program that fails is run again", async () =>
                (await File.ReadAllTextAsync(file)).Contains("\"Service\":\"consul\"", StringComparison.Ordinal));
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static async Task<string> NextAsync(HttpListener server, int status = 200)
    {
        HttpListenerContext call = await server.GetContextAsync().WaitAsync(_timeout);
        using var reader = new StreamReader(call.Request.InputStream, Encoding.UTF8);
        string body = await reader.ReadToEndAsync();
        Assert.True(ulong.Parse(call.Request.Headers["X-Consul-Index"]!) > 0);
        Assert.Equal("K8sConsul", call.Request.UserAgent);
        call.Response.StatusCode = status;
        call.Response.Close();
        return $"{call.Request.HttpMethod} {call.Request.RawUrl} {call.Request.ContentType} {call.Request.Headers["x-test"]} {body}";
    }
}
