namespace K8sConsul.Agent.Tests.Catalog;

/// <summary>A token for the service web and the node own, beside the service db on the node ext and on the agent.</summary>
public sealed class WriteAuthorizationTests(CatalogAgent agent) : IClassFixture<CatalogAgent>
{
    private const string NodeId = "'ID':'aaaaaaaa-2222-3333-4444-555555555555','Address':'127.0.0.9'";
    private const string OnExt = "{'Node':'ext','SkipNodeUpdate':true,";
    private const string Proxy = "'ID':'p','Kind':'connect-proxy','Port':1,'Proxy':{'DestinationServiceName':'db'}";

    [Theory]
    [InlineData(403, "catalog/register", OnExt + "'Service':{'Service':'web'," + Proxy + "}}")]
    [InlineData(403, "catalog/register", OnExt + "'Check':{'CheckID':'web-alive'}}")]
    [InlineData(403, "catalog/register", OnExt + "'Service':{'Service':'web'},'Check':{'CheckID':'db-alive','ServiceID':'web'}}")]
    [InlineData(403, "catalog/register", OnExt + "'Check':{'CheckID':'serfHealth','ServiceID':'web'}}")]
    [InlineData(403, "catalog/register", "{'Node':'own'," + NodeId + "}")]
    [InlineData(403, "catalog/register", "{'Node':'EXT'," + NodeId + "}")]
    [InlineData(403, "catalog/register", "{'Node':'own','Address':'a','Check':{'CheckID':'c','ServiceName':'db'}}")]
    [InlineData(403, "catalog/deregister", "{'Node':'ext','CheckID':'db-alive'}")]
    [InlineData(409, "txn", "[{'Check':{'Verb':'delete','Check':{'Node':'ext','CheckID':'db-alive','ServiceID':'web'}}}]")]
    [InlineData(409, "txn", "[{'Node':{'Verb':'set','Node':{'Node':'own'," + NodeId + "}}}]")]
    [InlineData(403, "agent/service/register", "{'Name':'web'," + Proxy + "}")]
    [InlineData(403, "agent/service/register", "{'Name':'web','Check':{'CheckID':'service:db','TTL':'1h'}}")]
    [InlineData(403, "agent/service/register", "{'Name':'web','ID':'DB'}")]
    [InlineData(403, "agent/service/register", "{'Name':'web','ID':'consul'}")]
    [InlineData(403, "agent/check/register", "{'Name':'serfHealth','ServiceID':'web','TTL':'1h'}")]
    [InlineData(403, "agent/check/register", "{'Name':'_node_maintenance','ServiceID':'web','TTL':'1h'}")]
    [InlineData(403, "agent/check/register", "{'Name':'_service_maintenance:db','ServiceID':'web','TTL':'1h'}")]
    [InlineData(200, "catalog/register", "{'Node':'ext'," + NodeId + ",'Service':{'Service':'web','Port':2}}")]
    [InlineData(200, "catalog/deregister", "{'Node':'ext','CheckID':'web-alive'}")]
    [InlineData(200, "agent/service/maintenance/web?enable=true", "")]
    [InlineData(200, "txn", """
        [{'Service':{'Verb':'set','Node':'ext','Service':{'ID':'new','Service':'web'}}},
         {'Check':{'Verb':'set','Check':{'Node':'ext','CheckID':'new','ServiceID':'new'}}}]
        """)]
    public async Task A_token_writes_its_own_records_and_no_others(int expected, string path, string body)
    {
        foreach (string name in new[] { "web", "db" })
        {
            await agent.WriteAsync("agent/service/register", $"{{'Name':'{name}','Check':{{'TTL':'1h'}}}}");
            await agent.WriteAsync(
                "catalog/register",
                $"{{'Node':'ext',{NodeId},'Service':{{'Service':'{name}'}},'Check':{{'CheckID':'{name}-alive','ServiceID':'{name}'}}}}");
        }

        (int status, string text) = await agent.SendAsync(path, body, await agent.TokenAsync("service:web node:own"));
        Assert.Equal((expected, expected != 200), (status, text.Contains("Permission denied", StringComparison.Ordinal)));
    }
}
