using System.Net;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Local;

public sealed class UnstorableRegistrationTests : IDisposable
{
    private static readonly string _tooLarge = new('x', 17 << 20);

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_api_refuses_what_no_server_would_store_and_changes_nothing()
    {
        await using OurAgent agent = await OurAgent.StartAsync("check_output_max_size = 30000000");
        Assert.Equal(HttpStatusCode.OK, await PutAsync(agent, "check/register", """{"Name": "ttl", "TTL": "1h"}"""));
        Assert.Equal(HttpStatusCode.OK, await PutAsync(agent, "service/register", """{"Name": "web"}"""));
        string services = await agent.Http.GetStringAsync("/v1/agent/services", Stop);
        string checks = await agent.Http.GetStringAsync("/v1/agent/checks", Stop);
        string escaped = new('<', 6 << 20);
        string manyChecks = string.Join(',', Enumerable.Repeat("""{"TTL": "1h"}""", 600));
        (string Path, string Body)[] requests =
        [
            ("service/register", $$"""{"Name": "a", "Tags": ["{{_tooLarge}}"]}"""),
            ("service/register", $$"""{"Name": "a", "Tags": ["{{escaped}}"]}"""),
            ("service/register", $$"""{"Name": "a", "Tags": ["{{_tooLarge[..400_000]}}"], "Checks": [{{manyChecks}}]}"""),
            ("service/register", $$"""{"Name": "a", "Checks": [{"TTL": "1h"}, {"TTL": "1h", "Notes": "{{_tooLarge}}"}]}"""),
            ("service/register", $$"""{"Name": "a", "Port": 1, "Connect": {"SidecarService": {"Tags": ["{{_tooLarge}}"]} } }"""),
            ("service/register", $$"""{"Name": "a", "ID": "{{_tooLarge[..(1 << 20)]}}"}"""),
            ("service/register", """{"Name": "a\u0000b"}"""),
            ("check/register", """{"Name": "a\u0000b", "TTL": "1h"}"""),
            ("check/register", """{"Name": "a\u0000b", "TTL": "1h", "ServiceID": "web"}"""),
            ("service/register", """{"Name": "a", "Check": {"CheckID": "a\u0000b", "TTL": "1h"}}"""),
            ("service/register", DeepProxy(70)),
            ("service/register", DeepProxy(500)),
            ("check/update/ttl", $$"""{"Status": "passing", "Output": "{{_tooLarge}}"}"""),
        ];

        List<HttpStatusCode> statuses = [];
        foreach ((string path, string body) in requests)
        {
            statuses.Add(await PutAsync(agent, path, body));
        }

        Assert.Equal(Enumerable.Repeat(HttpStatusCode.BadRequest, requests.Length), statuses);
        Assert.Equal(services, await agent.Http.GetStringAsync("/v1/agent/services", Stop));
        Assert.Equal(checks, await agent.Http.GetStringAsync("/v1/agent/checks", Stop));
    }

    [Fact]
    public async Task An_agent_starts_with_an_unstorable_service_in_its_files_and_reports_it()
    {
        Directory.CreateDirectory(Path.Combine(_data.FullName, "services"));
        await File.WriteAllTextAsync(
            Path.Combine(_data.FullName, "services", "big"),
            $$"""{"Service": {"ID": "big", "Service": "big", "Tags": ["{{_tooLarge}}"]} }""",
            Stop);
        await File.WriteAllTextAsync(
            Path.Combine(_data.FullName, "services", "deep"),
            $$"""{"Service": {{DeepProxy(70).Replace("\"Name\"", "\"ID\": \"a\", \"Service\"", StringComparison.Ordinal)}} }""",
            Stop);
        await using OurAgent agent = await OurAgent.StartAsync(
            $$"""data_dir = "{{_data.FullName}}" services = [{ name = "a\u0000b" }, { name = "shop" }]""");

        await UntilAsync(agent, "/v1/catalog/node/n1", "shop");
        await UntilAsync(agent, "/v1/agent/findings", "and 2 more");
    }

    [Fact]
    public async Task A_service_that_fills_the_limit_for_repeated_tags_shuts_out_no_ordinary_one()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);

        // With the name and the tag's overhead, and without the free KiB, each copy counts exactly 1 MiB.
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync("a", tagLength: (1 << 20) + 1024 - 65, checks: 16));
        Assert.Equal(HttpStatusCode.BadRequest, await RegisterAsync("b", tagLength: 100_000, checks: 1));
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync("c", tagLength: 4000, checks: 2));
        Assert.Equal(HttpStatusCode.OK, await PutAsync(agent, "service/maintenance/a?enable=true", string.Empty));

        Task<HttpStatusCode> RegisterAsync(string name, int tagLength, int checks)
        {
            string list = string.Join(',', Enumerable.Repeat("""{"TTL": "1h"}""", checks));
            string body = $$"""{"Name": "{{name}}", "Tags": ["{{_tooLarge[..tagLength]}}"], "Checks": [{{list}}]}""";
            return PutAsync(agent, "service/register", body);
        }
    }

    [Fact]
    public async Task A_large_service_is_restored_after_a_restart()
    {
        string settings = $"data_dir = \"{_data.FullName}\"";
        await using (OurAgent first = await OurAgent.StartAsync(settings))
        {
            string body = $$"""{"Name": "large", "Tags": ["{{_tooLarge[..(2 << 20)]}}"]}""";
            Assert.Equal(HttpStatusCode.OK, await PutAsync(first, "service/register", body));
        }

        await using OurAgent second = await OurAgent.StartAsync(settings);
        using HttpResponseMessage restored = await second.Http.GetAsync("/v1/agent/service/large", Stop);
        Assert.Equal(HttpStatusCode.OK, restored.StatusCode);
    }

    public void Dispose() => _data.Delete(recursive: true);

    private static string DeepProxy(int levels)
    {
        string config = string.Concat(Enumerable.Repeat("""{"a": """, levels)) + "1" + new string('}', levels);
        return $$"""{"Name": "a", "Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "b", "Config": {{config}} } }""";
    }

    private static Task UntilAsync(OurAgent agent, string path, string text) => agent.UntilAsync(
        $"{path} has {text}", async () => (await agent.Http.GetStringAsync(path, Stop)).Contains(text, StringComparison.Ordinal));

    private static async Task<HttpStatusCode> PutAsync(OurAgent agent, string path, string body)
    {
        using var content = new StringContent(body);
        using HttpResponseMessage response = await agent.Http.PutAsync("/v1/agent/" + path, content, Stop);
        return response.StatusCode;
    }
}
