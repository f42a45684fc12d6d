using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using K8sConsul.Agent.Tests.Dns;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Dns;

namespace K8sConsul.Agent.Tests.Peering;

/// <summary>Two clusters that are peers. One has access control and TLS, the other neither.</summary>
public sealed class PeeringTests : IAsyncLifetime
{
    private const string Management = "11111111-1111-1111-1111-111111111111";

    /// <summary>The flags of a reply with NXDOMAIN.</summary>
    private const string NoSuchName = "flags=8503";

    private readonly TestAuthority _authority = new();
    private OurAgent _east = null!;
    private OurAgent _west = null!;

    public async ValueTask InitializeAsync()
    {
        _authority.Issue("server.dc1.consul").Dispose();
        _east = await OurAgent.StartAsync(
            string.Create(CultureInfo.InvariantCulture, $$"""
                ports { https = {{Ports.Take(1)[0]}} } ca_file = "{{_authority.PathOf("ca.pem")}}"
                cert_file = "{{_authority.PathOf("server.dc1.consul.pem")}}" key_file = "{{_authority.PathOf("server.dc1.consul-key.pem")}}"
                acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" agent = "{{Management}}" } }
                """),
            Management);
        _west = await OurAgent.StartAsync(string.Empty);
        foreach ((string name, string address) in new[] { ("web", "10.1.2.3"), ("db", "") })
        {
            await SendAsync(_east, "PUT", "/v1/catalog/register", $$$"""{"Node":"m","Address":"10.0.0.9","Service":{"Service":"{{{name}}}","Address":"{{{address}}}","Port":80}}""");
        }

        await SendAsync(_west, "PUT", "/v1/catalog/register", """{"Node":"w","Address":"10.0.0.7","Service":{"Service":"cache","Port":90}}""");
    }

    public async ValueTask DisposeAsync()
    {
        await _east.DisposeAsync();
        await _west.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_cluster_sees_what_is_exported_to_it_and_no_more()
    {
        string token = await ConnectAsync();
        Assert.Contains("\"https://127.0.0.1", Encoding.UTF8.GetString(Convert.FromBase64String(token)), StringComparison.Ordinal);
        Assert.Equal("{}", await ReadAsync(_west, "/v1/catalog/services?peer=east"));

        // Who waits for a service learns that it is exported now.
        using HttpResponseMessage before = await _west.Http.GetAsync("/v1/health/service/web?peer=east");
        Task<string> waiting = _west.Http.GetStringAsync($"/v1/health/service/web?peer=east&wait=1m&index={before.Headers.GetValues("X-Consul-Index").Single()}");
        await ExportAsync(_east, "web", "west");
        Assert.Equal("10.1.2.3", (await ServicesOfAsync(waiting)).Single());
        Assert.Equal("""{"web":[]}""", await ReadAsync(_west, "/v1/catalog/services?peer=east"));
        Assert.Equal("[]", await ReadAsync(_west, "/v1/health/service/db?peer=east"));
        Assert.Equal("[]", await ReadAsync(_west, "/v1/health/service/consul?peer=east"));
        Assert.Equal("""[{"Service":"web","SourcePeer":"east"}]""", await ReadAsync(_west, "/v1/imported-services"));
        Assert.Contains("web", await _east.Http.GetStringAsync("/v1/exported-services"), StringComparison.Ordinal);

        Assert.Equal("""[{"Name":"web","Datacenter":"dc1"}]""", await ReadAsync(_east, "/v1/internal/ui/exported-services?peer=west"));
        Assert.Equal("[]", await ReadAsync(_east, "/v1/internal/ui/exported-services?peer=nobody"));

        // The secret of a peering is no token: it opens nothing else.
        using HttpResponseMessage refused = await _west.Http.GetAsync("/v1/catalog/nodes?peer=east");
        Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);

        await ExportAsync(_west, "*", "east");
        Assert.Equal("""{"cache":[]}""", await ReadAsync(_east, "/v1/catalog/services?peer=west"));
        Assert.Equal(HttpStatusCode.Forbidden, await AnonymousAsync("/v1/health/service/cache?peer=west"));
        Assert.Equal(HttpStatusCode.OK, await AnonymousAsync("/v1/catalog/services?peer=west"));
    }

    [Fact]
    public async Task Names_of_a_peer_resolve()
    {
        await ConnectAsync();
        await ExportAsync(_east, "*", "west");
        Assert.Contains("10.1.2.3", await ResolveAsync("web.service.east.peer.consul"), StringComparison.Ordinal);
        Assert.Contains("10.0.0.9", await ResolveAsync("db.service.east.peer.consul"), StringComparison.Ordinal);
        Assert.StartsWith(NoSuchName, await ResolveAsync("none.service.east.peer.consul"), StringComparison.Ordinal);
        Assert.StartsWith(NoSuchName, await ResolveAsync("web.service.nobody.peer.consul"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_is_good_once_and_a_peering_ends_for_both()
    {
        string token = await ConnectAsync();
        (HttpStatusCode status, string text) = await EstablishAsync("again", token);
        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Contains("it was used", text, StringComparison.Ordinal);
        Assert.Equal("ACTIVE", await StateAsync(_east, "west"));

        await SendAsync(_west, "DELETE", "/v1/peering/east");
        Assert.Equal("[]", await ReadAsync(_west, "/v1/peerings"));
        Assert.Equal("TERMINATED", await StateAsync(_east, "west"));
        Assert.Equal("[]", await ReadAsync(_west, "/v1/health/service/web?peer=east&index=99"));
    }

    [Fact]
    public async Task A_prepared_query_fails_over_to_a_peer()
    {
        Task<string> waiting = ReadAsync(_west, "/v1/catalog/services?peer=east&index=1");
        await ConnectAsync();
        await ExportAsync(_east, "web", "west");
        await waiting.InTimeAsync();
        await SendAsync(_west, "POST", "/v1/query", """
            {"Name":"web-","Template":{"Type":"name_prefix_match"},
             "Service":{"Service":"web","Failover":{"Targets":[{"Peer":"nobody"},{"Peer":"${name.suffix}"}]}}}
            """);
        string found = await ReadAsync(_west, "/v1/query/web-east/execute");
        Assert.Contains("\"PeerName\":\"east\",\"Failovers\":2", found, StringComparison.Ordinal);
        Assert.Contains("10.1.2.3", await ResolveAsync("web-east.query.consul"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_cluster_exports_what_its_configuration_says()
    {
        await using OurAgent agent = await OurAgent.StartAsync(
            """config_entries { bootstrap { kind = "exported-services" name = "default" services { name = "web" consumers { peer = "west" } } } }""");
        string exports = await ReadAsync(agent, "/v1/config/exported-services");
        while (exports == "[]")
        {
            exports = await ReadAsync(agent, "/v1/config/exported-services?index=1&wait=10s");
        }

        Assert.Contains("""{"Name":"web","Consumers":[{"Peer":"west"}]}""", exports, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/peerings")]
    [InlineData("/v1/catalog/services?peer=east")]
    public async Task It_can_be_switched_off(string path)
    {
        await using OurAgent agent = await OurAgent.StartAsync("peering { enabled = false }");
        using HttpResponseMessage answer = await agent.Http.GetAsync(path);
        Assert.Equal((HttpStatusCode.BadRequest, true), (answer.StatusCode, (await answer.Content.ReadAsStringAsync()).StartsWith("Peering is disabled", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("east", "no token", "the peering token cannot be read")]
    [InlineData("east", "e30=", "the peering token cannot be read")]
    [InlineData("East", "e30=", "a valid peer name")]
    [InlineData("", "e30=", "PeerName is required")]
    [InlineData("east", "", "PeeringToken is required")]
    public async Task What_is_no_token_or_no_name_is_refused(string name, string token, string expected)
    {
        (HttpStatusCode status, string text) = await EstablishAsync(name, token);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(expected, text, StringComparison.Ordinal);
    }

    /// <summary>A server calls the addresses in a token.</summary>
    [Theory]
    [InlineData("unix:///tmp/socket")]
    [InlineData("file:///etc/passwd")]
    [InlineData("127.0.0.1:8500")]
    public async Task A_token_leads_to_nothing_but_an_HTTP_API(string address)
    {
        string token = Convert.ToBase64String(Encoding.UTF8.GetBytes(JsonSerializer.Serialize(new { ServerAddresses = new[] { address }, EstablishmentSecret = "s" })));
        Assert.Contains("is not the address of an HTTP API", (await EstablishAsync("east", token)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"Kind":"exported-services","Services":[{"Name":"web"}]}""", null)]
    [InlineData("""{"kind":"exported-services","name":"default","services":[{"name":"web","consumers":[{"peer":"west"}]}]}""", null)]
    [InlineData("""{"Kind":"exported-services","Name":"other"}""", "the name of an entry")]
    [InlineData("""{"Kind":"exported-services","Services":[{"Consumers":[]}]}""", "must have a name")]
    [InlineData("""{"Kind":"exported-services","Services":[{"Name":"web","Consumers":[{"Partition":"p"}]}]}""", "Partition")]
    [InlineData("""{"Kind":"bogus","Name":"web"}""", "invalid config entry kind")]
    [InlineData("{}", "Payload does not contain a kind/Kind key")]
    public async Task A_config_entry_has_an_effect_or_is_refused(string entry, string? error)
    {
        using HttpResponseMessage answer = await _west.Http.PutAsync("/v1/config", new StringContent(entry));
        string text = await answer.Content.ReadAsStringAsync();
        Assert.Equal(error is null ? HttpStatusCode.OK : HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains(error ?? "true", text, StringComparison.Ordinal);
    }

    /// <returns>The token, which is used.</returns>
    private async Task<string> ConnectAsync()
    {
        string answer = await SendAsync(_east, "POST", "/v1/peering/token", """{"PeerName":"west"}""");
        string token = JsonDocument.Parse(answer).RootElement.GetProperty("PeeringToken").GetString()!;
        Assert.Equal((HttpStatusCode.OK, "{}"), await EstablishAsync("east", token));
        return token;
    }

    private async Task<(HttpStatusCode Status, string Text)> EstablishAsync(string name, string token)
    {
        using var body = new StringContent(JsonSerializer.Serialize(new { PeerName = name, PeeringToken = token }));
        using HttpResponseMessage answer = await _west.Http.PostAsync("/v1/peering/establish", body);
        return (answer.StatusCode, (await answer.Content.ReadAsStringAsync()).TrimEnd());
    }

    /// <summary>JSON without blanks, with which agents in development mode answer.</summary>
    private static async Task<string> ReadAsync(OurAgent agent, string path) =>
        string.Concat((await agent.Http.GetStringAsync(path)).Where(static c => !char.IsWhiteSpace(c)));

    private static Task<string> ExportAsync(OurAgent agent, string service, string peer) =>
        SendAsync(agent, "PUT", "/v1/config", $$$"""{"Kind":"exported-services","Services":[{"Name":"{{{service}}}","Consumers":[{"Peer":"{{{peer}}}"}]}]}""");

    private static async Task<string> SendAsync(OurAgent agent, string method, string path, string body = "")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = new StringContent(body) };
        using HttpResponseMessage answer = await agent.Http.SendAsync(request);
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return text;
    }

    private static async Task<string?> StateAsync(OurAgent agent, string peer) =>
        JsonDocument.Parse(await agent.Http.GetStringAsync("/v1/peering/" + peer)).RootElement.GetProperty("State").GetString();

    private static async Task<IEnumerable<string?>> ServicesOfAsync(Task<string> answer) =>
        JsonDocument.Parse(await answer).RootElement.EnumerateArray().Select(static row => row.GetProperty("Service").GetProperty("Address").GetString());

    private async Task<HttpStatusCode> AnonymousAsync(string path)
    {
        using var anonymous = new HttpClient { BaseAddress = _east.Http.BaseAddress };
        using HttpResponseMessage answer = await anonymous.GetAsync(path);
        return answer.StatusCode;
    }

    private async Task<string> ResolveAsync(string name) => DnsText.Full(await DnsClient.AskUdpAsync(_west.DnsEndPoint, DnsClient.Query(name, RRType.A, udpSize: 1232)));
}
