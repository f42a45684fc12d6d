using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Watches;

namespace K8sConsul.Contracts.Tests.Watches;

public sealed class WatchQueryTests
{
    [Theory]
    [InlineData("{}", "Watch type must be specified")]
    [InlineData("""{"type":1}""", "Expecting type to be a string")]
    [InlineData("""{"type":"zz"}""", "Unsupported watch type: zz")]
    [InlineData("""{"type":"event","key":"a"}""", "Invalid parameters: [key]")]
    [InlineData("""{"type":"key"}""", "Must specify a single key to watch")]
    [InlineData("""{"type":"key","key":"a","stale":"yes"}""", "Expecting stale to be a boolean")]
    [InlineData("""{"type":"service","service":"a","tag":["b",1]}""", "Index 1 of tag expected to be string")]
    [InlineData("""{"type":"service","service":"a","tag":1}""", "Expecting tag to be a string or []string")]
    [InlineData("""{"type":"checks","service":"a","state":"any"}""", "Cannot specify service and state")]
    [InlineData("""{"type":"nodes","service":"a","key":"b"}""", "Invalid parameters: [key service]")]
    public void What_is_no_watch_is_refused_in_the_words_of_Consul(string parameters, string reason)
    {
        Assert.Equal(reason, Assert.Throws<WatchRefusedException>(() => Create(parameters)).Message);
    }

    /// <summary>The members that are left out have their defaults, or are left out too, as HashiCorp's client has it.</summary>
    [Theory]
    [InlineData("""{"type":"key","key":"a"}""", "null", "null")]
    [InlineData("""{"type":"keyprefix","prefix":"a"}""", "null", "null")]
    [InlineData(
        """{"type":"key","key":"a"}""", """[{"LockIndex":0,"Key":"a","Flags":18446744073709551615,"Value":null,"CreateIndex":7,"ModifyIndex":8}]""",
        """{"Key":"a","CreateIndex":7,"ModifyIndex":8,"LockIndex":0,"Flags":18446744073709551615,"Value":null,"Session":""}""")]
    [InlineData("""{"type":"services"}""", """{"b":["x"],"a":[]}""", """{"a":[],"b":["x"]}""")]
    [InlineData(
        """{"type":"service","service":"a"}""", """[{"Node":{},"Service":{"Kind":"connect-proxy","Proxy":{"LocalServicePort":9,"Config":{"b":1.0,"a":null}}},"Checks":null}]""",
        """[{"Node":{"ID":"","Node":"","Address":"","Datacenter":"","TaggedAddresses":null,"Meta":null,"CreateIndex":0,"ModifyIndex":0},"Service":{"Kind":"connect-proxy","ID":"","Service":"","Tags":null,"Meta":null,"Port":0,"Address":"","Weights":{"Passing":0,"Warning":0},"EnableTagOverride":false,"Proxy":{"LocalServicePort":9,"Config":{"a":null,"b":1},"MeshGateway":{},"Expose":{}}},"Checks":null}]""")]
    public void Answers_are_written_as_by_HashiCorp_s_client(string parameters, string answer, string shown)
    {
        Assert.Equal(shown, Encoding.UTF8.GetString(Create(parameters).ToJson(GoJsonParser.Parse(Encoding.UTF8.GetBytes(answer)), pretty: false)));
    }

    /// <summary>Each event is told once, although agents list them again; after a restart of the agent all are new.</summary>
    [Fact]
    public void Events_are_news_behind_the_last_one_that_was_told()
    {
        const string First = "11111111-1111-1111-2222-222222222222";
        const string Second = "33333333-3333-3333-4444-444444444444";
        GoJsonValue both = GoJsonParser.Parse(Encoding.UTF8.GetBytes($$"""[{"ID":"{{First}}"},{"ID":"{{Second}}"}]"""));
        WatchQuery query = Create("""{"type":"event","name":"deploy"}""");
        Assert.Equal([First, Second], query.NewsIn(both, 0).Items.Select(fired => fired["ID"].Text));
        Assert.Equal([Second], query.NewsIn(both, 0x1111111111111111 ^ 0x2222222222222222).Items.Select(fired => fired["ID"].Text));
        Assert.Equal([First, Second], query.NewsIn(both, 99).Items.Select(fired => fired["ID"].Text));
    }

    private static WatchQuery Create(string json)
    {
        var parameters = new WatchParameters(GoJsonParser.Parse(Encoding.UTF8.GetBytes(json)).Members.ToDictionary());
        WatchQuery query = WatchQuery.Create(parameters);
        parameters.RequireAllTaken();
        return query;
    }
}
