using System.Text;
using K8sConsul.Cli.Output;
using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.Output;

/// <summary>Names cannot forge lines of a command's output, and data for programs stays exact.</summary>
public sealed class ControlCharacterTests(SecuredAgent agent) : IClassFixture<SecuredAgent>
{
    private const string Name = "a\nforged\e[2J\u009b";
    private const string Shown = @"a\nforged\x1b[2J\u009b";

    [Theory]
    [InlineData("catalog services")]
    [InlineData("catalog services -tags")]
    [InlineData("catalog nodes")]
    [InlineData("catalog nodes -detailed")]
    [InlineData("kv get -keys odd/")]
    [InlineData("kv get -recurse odd/")]
    [InlineData("kv get -recurse -detailed odd/")]
    [InlineData("acl token list")]
    public async Task A_name_stays_on_its_line(string line)
    {
        await PutAsync("catalog/register", $$"""
            {"Node": {{Json(Name)}}, "Address": "127.0.0.9", "Service": {"Service": {{Json(Name)}}, "Tags": [{{Json(Name)}}]} }
            """);
        await SetKeyAsync("odd/" + Name, "value");
        await PutAsync("acl/token", $$"""{"Description": {{Json(Name)}}}""");

        string output = (await RunAsync(line)).Output;

        Assert.Contains(Shown, output, StringComparison.Ordinal);
        Assert.DoesNotContain("\nforged", output, StringComparison.Ordinal);
        Assert.DoesNotContain(output, static letter => char.IsControl(letter) && letter != '\n');
    }

    [Fact]
    public async Task Values_and_JSON_stay_exact()
    {
        await SetKeyAsync("exact/value", Name);
        await SetKeyAsync("exact/" + Name, "value");

        Assert.Equal(Name + "\n", (await RunAsync("kv get exact/value")).Output);
        string json = (await RunAsync("kv get -keys -format=json exact/")).Output;
        Assert.Contains("a\\nforged\\u001b[2J\u009b", json, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_cannot_add_a_header()
    {
        RunResult refused = await RawRun.OfAsync(agent.Address, "catalog nodes", ("CONSUL_HTTP_TOKEN", "secret\r\nX-Other: 1"));

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("invalid header field value for \"X-Consul-Token\"", refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_literal_parts_of_a_message_begin_lines()
    {
        using var output = new MemoryStream();
        var terminal = new Terminal(output, output, () => Stream.Null, static _ => null, TimeProvider.System);
        string name = Name;

        terminal.Print($"Name: {name}\nPort: {80,3}");
        terminal.ErrorLines("two\nlines\e");

        Assert.Equal($"Name: {Shown}\nPort:  80\ntwo\nlines\\x1b\n", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Theory]
    [InlineData("No key exists at: a\nHint: forged", @"No key exists at: a\nHint: forged")]
    [InlineData("500 (Unknown ID a\r\n  forged)", @"500 (Unknown ID a\r\n  forged)")]
    [InlineData("500 (1 error occurred:\n\t* a\nforged\n\n)", "500 (1 error occurred:\n\t* a\\nforged\n\n)")]
    [InlineData("2 error(s) decoding:\n\n* a\n* b\n", "2 error(s) decoding:\n\n* a\n* b\n")]
    public void An_error_has_further_lines_only_for_a_list_of_errors(string message, string shown)
    {
        using var output = new MemoryStream();

        new Terminal(output, output, () => Stream.Null, static _ => null, TimeProvider.System).Error(message);

        Assert.Equal(shown + "\n", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void Columns_line_up_after_escaping() =>
        Assert.Equal("a\\tb  x\nc     y", Columns.Format([["a\tb", "x"], ["c", "y"]]));

    private static string Json(string text) => $"\"{System.Text.Json.JsonEncodedText.Encode(text)}\"";

    private Task<RunResult> RunAsync(string line) => RawRun.OfAsync(agent.Address, line, ("CONSUL_HTTP_TOKEN", SecuredAgent.Management));

    /// <summary>By a transaction, because the agent refuses control characters in a path.</summary>
    private Task SetKeyAsync(string key, string value) => PutAsync("txn", $$"""
        [{"KV": {"Verb": "set", "Key": {{Json(key)}}, "Value": "{{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}}"} }]
        """);

    private async Task PutAsync(string path, string body)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("X-Consul-Token", SecuredAgent.Management);
        using var content = new StringContent(body);
        using HttpResponseMessage response =
            await http.PutAsync(new Uri($"http://{agent.Address}/v1/{path}"), content, TestContext.Current.CancellationToken);
        response.EnsureSuccessStatusCode();
    }
}
