using System.Globalization;
using System.Net;
using System.Text;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Tests.Caching;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;
using K8sConsul.Dns;

namespace K8sConsul.Agent.Tests.Dns;

/// <summary>Prepared queries over DNS, from their definition to the reply.</summary>
public sealed class PreparedQueryDnsTests
{
    private static readonly (string Path, string Body)[] _registrations =
    [
        ("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1","Service":{"Service":"web","Port":80,"Tags":["v1"],"Weights":{"Passing":3,"Warning":2}},"Check":{"CheckID":"c","Name":"c","Status":"warning","ServiceID":"web"}}"""),
        ("/v1/catalog/register", """{"Node":"b","Address":"10.0.0.2","Service":{"Service":"web","Address":"10.9.9.9","Port":81},"Check":{"CheckID":"c","Name":"c","Status":"critical","ServiceID":"web"}}"""),
        ("/v1/catalog/register", """{"Node":"c","Address":"fd00::1","Service":{"Service":"six","Port":82}}"""),
        ("/v1/catalog/register", """{"Node":"local","Address":"127.0.0.1","Service":{"Service":"near","Port":83}}"""),
    ];

    private static readonly string[] _queries =
    [
        """{"Name":"Plain","Service":{"Service":"web"},"DNS":{"TTL":"7s"}}""",
        """{"Name":"dotted.name","Service":{"Service":"six"}}""",
        """{"Name":"ignoring","Service":{"Service":"web","IgnoreCheckIDs":["c"],"Tags":["!v1"]}}""",
        """{"Name":"none","Service":{"Service":"web","OnlyPassing":true}}""",
        """{"Name":"near","Service":{"Service":"near","Near":"_ip"}}""",
        """{"Name":"geo-","Template":{"Type":"name_prefix_match","Regexp":"^geo-(.*)$"},"Service":{"Service":"${match(1)}","Tags":["v1"]}}""",
    ];

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task Replies_are_those_of_a_real_agent()
    {
        await using RealConsulAgent real = await RealConsulAgent.StartAsync(""" "dns_config":{"service_ttl":{"six":"3s"}} """);
        await using OurAgent ours = await OurAgent.StartAsync("""dns_config { service_ttl { six = "3s" } }""");
        foreach ((string path, string body) in _registrations)
        {
            await real.PutAsync(path, body);
            await SendAsync(ours, HttpMethod.Put, path, body);
        }

        foreach (string query in _queries)
        {
            await real.PostAsync("/v1/query", query);
            await SendAsync(ours, HttpMethod.Post, "/v1/query", query);
        }

        var differences = new StringBuilder();
        foreach (string name in (string[])["plain", "PLAIN", "dotted.name", "ignoring", "none", "near", "geo-web", "geo-six", "geo-", "absent", "plain.query.dc9"])
        {
            string question = name.Contains("query", StringComparison.Ordinal) ? $"{name}.consul" : $"{name}.query.consul";
            foreach (RRType type in (RRType[])[RRType.A, RRType.Aaaa, RRType.Srv, RRType.Any])
            {
                byte[] asked = DnsClient.Query(question, type, udpSize: 1232);
                DnsConformanceTests.Compare(
                    differences, $"{question} {type}", await DnsClient.AskUdpAsync(real.DnsEndPoint, asked), await DnsClient.AskUdpAsync(ours.DnsEndPoint, asked), hasChoice: false);
            }
        }

        Assert.True(differences.Length == 0, differences.ToString());
    }

    /// <summary>Nobody here has the service; the other datacenter has, and is also asked for a query of its own.</summary>
    [Fact]
    public async Task Another_datacenter_answers_where_this_one_has_no_instance()
    {
        int[] wan = Ports.Take(2);
        await using OurAgent near = await OurAgent.StartAsync(Wide("dc1", wan[0]));
        await using OurAgent far = await OurAgent.StartAsync(Wide("dc2", wan[1]));
        await SendAsync(near, HttpMethod.Put, string.Create(CultureInfo.InvariantCulture, $"/v1/agent/join/127.0.0.1:{wan[1]}?wan=1"), string.Empty);
        await near.UntilAsync("both datacenters are known", async () =>
            (await near.Http.GetStringAsync("/v1/catalog/datacenters", TestContext.Current.CancellationToken)).Contains("dc2", StringComparison.Ordinal));
        await SendAsync(far, HttpMethod.Put, _registrations[0].Path, _registrations[0].Body);
        await SendAsync(far, HttpMethod.Post, "/v1/query", """{"Name":"own","Service":{"Service":"web"}}""");
        await SendAsync(near, HttpMethod.Post, "/v1/query", """{"Name":"any","Service":{"Service":"web","Failover":{"NearestN":1}},"DNS":{"TTL":"9s"}}""");

        Assert.Contains("a.node.dc2.consul.", await AskAsync("any.query.consul"), StringComparison.Ordinal);
        Assert.Contains("a.node.dc2.consul.", await AskAsync("own.query.dc2.consul"), StringComparison.Ordinal);
        Assert.DoesNotContain("a.node", await AskAsync("own.query.consul"), StringComparison.Ordinal);

        async Task<string> AskAsync(string name) => DnsText.Full(await DnsClient.AskUdpAsync(near.DnsEndPoint, DnsClient.Query(name, RRType.Srv)));

        static string Wide(string datacenter, int port) => string.Create(
            CultureInfo.InvariantCulture, $$"""datacenter = "{{datacenter}}" ports { serf_wan = {{port}} }""");
    }

    [Theory]
    [InlineData("dc1", 200, """{"Service":"web","Datacenter":"dc2","DNS":{"TTL":"2s"},"Nodes":[]}""", "/v1/query/q/execute?stale=", "Found")]
    [InlineData("dc2", 200, """{"Nodes":[]}""", "/v1/query/q/execute?dc=dc2&stale=", "Found")]
    [InlineData("dc1", 404, "Query not found", "/v1/query/q/execute?stale=", "NotFound")]
    [InlineData("dc2", 500, "No path to datacenter", "/v1/query/q/execute?dc=dc2&stale=", "UnknownDatacenter")]
    [InlineData("dc1", 500, "No cluster leader", "/v1/query/q/execute?stale=", "Failed")]
    public async Task Agents_ask_as_any_client_does(string datacenter, int status, string answer, string asked, string outcome)
    {
        var cluster = new ScriptedCluster();
        var catalog = new RpcDnsCatalog(cluster, static () => new ApiSource("n", "dc1", "127.0.0.1"), static () => "token", "dc1");
        ValueTask<DnsLookup<DnsQueryResult>> found = catalog.ExecuteQueryAsync(
            new DnsPreparedQuery(datacenter, "q", IPAddress.Parse("10.1.2.3")),
            new DnsConsistency(AllowStale: true, MaxStale: TimeSpan.FromHours(1), UseCache: false, CacheMaxAge: TimeSpan.Zero),
            TestContext.Current.CancellationToken);
        ScriptedCluster.Call call = await cluster.NextAsync();
        Assert.Equal((asked, "10.1.2.3", "n", "token"), (call.Text, call.Request.Source.ClientAddress, call.Request.Source.Node, call.Request.Token));
        call.Refuse(status, answer);
        DnsLookup<DnsQueryResult> result = await found;
        Assert.Equal(outcome, result.Status.ToString());
        Assert.True(datacenter == "dc2" || status != 200 || result.Value is { Datacenter: "dc2", Service: "web", Ttl.TotalSeconds: 2 });
    }

    private static async Task SendAsync(OurAgent agent, HttpMethod method, string path, string body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body) };
        using HttpResponseMessage answer = await agent.Http.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
