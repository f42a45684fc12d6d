namespace K8sConsul.Mesh.Tests;

public sealed class SpiffeIdTests
{
    private const string Services = "spiffe://td.consul/ns/default/dc/dc1/svc/";

    [Theory]
    [InlineData("spiffe://td.consul", SpiffeKind.Ca, "")]
    [InlineData(Services + "web", SpiffeKind.Service, "web")]
    [InlineData(Services + "a%2Fb%20c", SpiffeKind.Service, "a/b c")]
    [InlineData("spiffe://td.consul/agent/client/dc/dc1/id/n1", SpiffeKind.Agent, "n1")]
    [InlineData("spiffe://td.consul/agent/server/dc/dc1", SpiffeKind.Server, "")]
    [InlineData("spiffe://td.consul/gateway/mesh/dc/dc1", SpiffeKind.MeshGateway, "")]
    public void Identities_are_parsed(string uri, SpiffeKind kind, string name)
    {
        Assert.True(SpiffeId.TryParse(uri, out SpiffeId? id));
        Assert.Equal((kind, "td.consul", name, uri), (id.Kind, id.TrustDomain, id.Name, id.ToString()));
    }

    [Theory]
    [InlineData(Services, "", "*", "%2A", "..", "web/", "web/../db", "web?a", "web#a", "%77eb", "web%00", "%FF")]
    [InlineData("spiffe://", "", "td.consul/", "a@td.consul", "td.consul:1", "td.consul/ns/team/dc/dc1/svc/web")]
    public void Ambiguous_spellings_are_refused(string prefix, params string[] endings) =>
        Assert.All(endings, ending => Assert.False(SpiffeId.TryParse(prefix + ending, out _)));

    [Fact]
    [Searched]
    public void No_name_yields_the_identity_of_another()
    {
        var random = new Random(FreshSeed.Or(5));
        string[] pieces = ["a", "/", "%", "2F", "..", "?", "#", "ä", " ", "/svc/", "\n", "*"];
        for (int i = 0; i < 5000; i++)
        {
            string name = string.Concat(random.GetItems(pieces, random.Next(5)));
            Assert.True(!SpiffeId.TryParse(SpiffeId.ForService("td", "dc1", name).ToString(), out SpiffeId? id) || id.Name == name, name);
            Assert.True(!SpiffeId.TryParse(Services + name, out id) || id.ToString() == Services + name, name);
        }
    }
}
