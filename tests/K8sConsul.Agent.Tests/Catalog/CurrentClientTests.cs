using System.Text.Json.Nodes;
using static K8sConsul.Agent.Tests.Catalog.CatalogAgent;

namespace K8sConsul.Agent.Tests.Catalog;

/// <summary>What clients of Consul 1.22 send to the catalog and the agent, and expect back.</summary>
public sealed class CurrentClientTests(CatalogAgent agent) : IClassFixture<CatalogAgent>
{
    private const string Http = "{'Name':'http','Port':80,'Default':true}";
    private const string TwoPorts = "[" + Http + ",{'Name':'metrics','Port':90,'Default':false}]";
    private const string Query = "{'Name':'q','Service':{'Service':'consul','Failover':";

    [Theory]
    [InlineData("'Locality':{'Region':'eu','Zone':'a'}", "{0}")]
    [InlineData("'PeerName':'east'", "{0}")]
    [InlineData("'Ports':" + TwoPorts, "'Service':{'Service':'s',{0}}")]
    [InlineData("'SocketPath':'/run/s'", "'Service':{'Service':'s',{0}}")]
    [InlineData("'Locality':{'Zone':'b'}", "'Service':{'Service':'s','Datacenter':'dc1',{0}}")]
    [InlineData("'Interval':'1s','Timeout':'2s','ExposedPort':3", "'Check':{'Name':'c',{0}}")]
    [InlineData("{'TLSServerName':'t','TCPUseTLS':true,'UDP':'u','OSService':'o','SessionName':'s'}", "'Check':{'Name':'c','Definition':{0}}")]
    public async Task The_catalog_keeps_and_returns(string field, string place)
    {
        string members = place.Replace("{0}", field, StringComparison.Ordinal);
        await agent.WriteAsync("catalog/register", $"{{'Node':'kept','Address':'a','Service':{{'Service':'s'}},{members}}}");
        Shows(field, await agent.ReadAsync("health/service/s"));
    }

    [Fact]
    public async Task The_catalog_has_a_change_when_the_agent_responds()
    {
        await Eventually.TrueAsync("the agent has synced", async () => (await agent.ReadAsync("catalog/node/n1"))["Node"]!["Locality"] is not null);
        await agent.WriteAsync("agent/service/register", $"{{'Name':'multi','Ports':{TwoPorts},'Check':{{'TTL':'1h','Timeout':'90s'}}}}");
        Shows("'ServicePort':80,'ServicePorts':" + TwoPorts, await agent.ReadAsync("catalog/service/multi?filter=ServicePorts.Port==90"));
        await agent.WriteAsync("agent/check/pass/service:multi");
        Shows("'Interval':'','Timeout':'1m30s','ExposedPort':0", await agent.ReadAsync("health/service/multi?passing"));
        await agent.WriteAsync("agent/service/maintenance/multi?enable=true");
        Assert.Empty((await agent.ReadAsync("health/service/multi?passing")).AsArray());
        await agent.WriteAsync("agent/service/deregister/multi");
        Assert.Empty((await agent.ReadAsync("catalog/service/multi")).AsArray());
    }

    [Fact]
    public async Task The_agent_shows_ports_of_files_intervals_and_its_datacenter()
    {
        JsonNode filed = await agent.ReadAsync("agent/service/filed");
        Shows("'Port':2,'Ports':[{'Name':'a'", filed);
        Shows("'Datacenter':'dc1'", filed);
        await agent.WriteAsync("agent/service/register", $"{{'Name':'tcp','Check':{{'TCP':'127.0.0.1:{Ports.Take()}','Interval':'1h'}}}}");
        Shows("'Interval':'1h0m0s'", await agent.ReadAsync("agent/checks"));
    }

    [Fact]
    public async Task A_newer_field_changes_the_content_hash()
    {
        await agent.WriteAsync("agent/service/register", "{'Name':'unix','SocketPath':'/a'}");
        JsonNode first = await agent.ReadAsync("agent/service/unix");
        await agent.WriteAsync("agent/service/register", "{'Name':'unix','SocketPath':'/b'}");
        Assert.NotEqual((string?)first["ContentHash"], (string?)(await agent.ReadAsync("agent/service/unix"))["ContentHash"]);
    }

    [Theory]
    [InlineData("'Port':1,'Ports':" + TwoPorts)]
    [InlineData("'Ports':[{'Name':'a','Port':1}]")]
    [InlineData("'Ports':[" + Http + ",{'Name':'a','Port':1,'Default':true}]")]
    [InlineData("'Ports':[" + Http + ",{'Name':'HTTP','Port':1}]")]
    [InlineData("'Ports':[" + Http + ",{'Name':'a','Port':65536}]")]
    [InlineData("'Ports':[" + Http + ",null]")]
    public async Task Invalid_ports_are_refused_everywhere(string ports)
    {
        string service = $"'Node':'n1','Service':{{'Service':'bad',{ports}}}";
        await ExpectAsync(400, "Invalid Ports", "agent/service/register", $"{{'Name':'bad',{ports}}}");
        await ExpectAsync(500, "Invalid Ports", "catalog/register", $"{{'SkipNodeUpdate':true,{service}}}");
        await ExpectAsync(409, "Invalid Ports", "txn", $"[{{'Service':{{'Verb':'set',{service}}}}}]");
    }

    [Theory]
    [InlineData(404, "Unknown check ID \"gone\"", "agent/check/pass/gone", "")]
    [InlineData(404, "does not exist", "agent/check/register", "{'Name':'c','ServiceID':'gone','TTL':'1h'}")]
    [InlineData(200, "ID", "query", Query + "{'NearestN':0,'Datacenters':null,'Targets':null}}}")]
    [InlineData(500, "Targets cannot", "query", Query + "{'NearestN':1,'Targets':[{'Peer':'p'}]}}}")]
    [InlineData(500, "either a Peer or", "query", Query + "{'Targets':[{'Peer':'p','Datacenter':'d'}]}}}")]
    [InlineData(200, "true", "config", "{'Kind':'exported-services','Services':[{'Name':'*','Namespace':'*'}]}")]
    [InlineData(400, "Enterprise", "config", "{'Kind':'exported-services','Services':[{'Name':'*','Namespace':'team'}]}")]
    [InlineData(200, "\"Key\": \"none\"", "txn", "[{'KV':{'Verb':'get-or-empty','Key':'none'}}]")]
    [InlineData(200, "\"Key\": \"none\"", "txn", "[{'KV':{'Verb':'set','Key':'k'}},{'KV':{'Verb':'get-or-empty','Key':'none'}}]")]
    [InlineData(200, "far", "txn", "[{'Service':{'Verb':'set','Node':'n1','Service':{'Service':'t','TaggedAddresses':{'far':{}}}}}]")]
    public Task A_request_gets_the_current_response(int status, string text, string path, string body) => ExpectAsync(status, text, path, body);

    [Theory]
    [InlineData("proxied", "'Service':'proxied-sidecar','Kind':'connect-proxy','Proxy':{'DestinationServiceName':'proxied'}")]
    [InlineData("native", "'Service':'native','Connect':{'Native':true}")]
    public async Task A_mesh_instance_stays_one_when_transactions_set_it_and_write_back_what_they_read(string name, string fields)
    {
        await agent.WriteAsync("catalog/register", "{'Node':'meshed','Address':'a'}");
        string Txn(string verb, string service) => $"[{{'Service':{{'Verb':'{verb}','Node':'meshed','Service':{service}}}}}]";
        await agent.WriteAsync("txn", Txn("set", $"{{'ID':'m','Port':1,{fields}}}"));

        JsonNode read = JsonNode.Parse((await agent.SendAsync("txn", Txn("get", "{'ID':'m'}"))).Body)!["Results"]![0]!["Service"]!;
        read["Port"] = 2;
        await agent.WriteAsync("txn", Txn("cas", read.ToJsonString()));
        Shows("'ServicePort':2", await agent.ReadAsync("catalog/connect/" + name));

        await ExpectAsync(409, "DestinationServiceName", "txn", Txn("set", $"{{'ID':'m','Service':'{name}','Kind':'connect-proxy'}}"));
        await agent.WriteAsync("txn", Txn("delete", $"{{'ID':'m','Service':'{name}','Kind':'connect-proxy'}}"));
        Assert.Empty((await agent.ReadAsync("catalog/connect/" + name)).AsArray());
    }

    [Fact]
    public Task A_list_that_the_log_could_not_decode_is_refused() => ExpectAsync(
        400,
        "more than 65000 elements",
        "catalog/register",
        $"{{'Node':'big','Address':'a','Service':{{'Service':'big','Tags':[{string.Join(',', Enumerable.Repeat("''", 65_537))}]}}}}");

    [Fact]
    public async Task The_list_of_services_is_filtered_by_instance_without_revealing_hidden_nodes()
    {
        await agent.WriteAsync("catalog/register", "{'Node':'f1','Address':'a','Service':{'Service':'f','Tags':['blue']}}");
        await agent.WriteAsync("catalog/register", "{'Node':'f2','Address':'a','Service':{'Service':'f','Tags':['green']}}");
        string token = await agent.TokenAsync("service:f");
        Shows("{'f':['blue']}", await agent.ReadAsync("catalog/services?filter=blue in ServiceTags", token));
        Shows("{'f':['green']}", await agent.ReadAsync("catalog/services?filter=Node==f2"));
        Assert.Empty((await agent.ReadAsync("catalog/services?filter=Node==f2", token)).AsObject());
    }

    [Fact]
    public async Task A_session_check_passes_while_a_session_of_its_name_exists()
    {
        const string Session = "{'Node':'esm','Name':'beat','NodeChecks':['c']}";
        await agent.WriteAsync(
            "catalog/register", "{'Node':'esm','Address':'a','Check':{'Name':'c','Type':'session','Definition':{'SessionName':'beat'}}}");
        await ExpectAsync(500, "critical state", "session/create", "{'Node':'esm','Name':'other','NodeChecks':['c']}");
        foreach (JsonNode session in new[] { await agent.WriteAsync("session/create", Session), await agent.WriteAsync("session/create", Session) })
        {
            Shows("'Status':'passing'", await agent.ReadAsync("health/node/esm"));
            await agent.WriteAsync($"session/destroy/{session["ID"]}");
        }

        Shows("'Status':'critical'", await agent.ReadAsync("health/node/esm"));

        // Ending the session must not bring its deleted check back.
        await agent.WriteAsync("session/create", Session);
        await agent.WriteAsync("catalog/deregister", "{'Node':'esm','CheckID':'c'}");
        Assert.Empty((await agent.ReadAsync("health/node/esm")).AsArray());
    }

    private async Task ExpectAsync(int status, string text, string path, string body)
    {
        (int Status, string Body) response = await agent.SendAsync(path, body);
        Assert.Contains(text, response.Body, StringComparison.Ordinal);
        Assert.Equal(status, response.Status);
    }
}
