using System.Text.Json.Nodes;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>The web UI's search for services by the addresses, IDs and metadata of their instances.</summary>
public sealed class ServiceSearchTests
{
    private readonly StoreLog _log = new();

    public ServiceSearchTests()
    {
        Register("10.0.0.1", new() { Node = "n1", Id = "web-1", Service = "web", Port = 80, Meta = StringMap.Of(("team", "Shop")) });
        Register("10.0.0.2", new() { Node = "n2", Id = "web-2", Service = "web", Port = 80, Address = "fd00::7" });
        Register("10.0.0.2", new() { Node = "n2", Id = "main", Service = "db", TaggedAddresses = [new("wan", "192.0.2.9", 5432)] });
    }

    [Theory]
    [InlineData("10.0.0.", "db 10.0.0.2, web 10.0.0.1:80")]
    [InlineData("10.0.0.2", "db 10.0.0.2")]
    [InlineData("FD00::7]:80", "web [fd00::7]:80")]
    [InlineData(":5432", "db 192.0.2.9:5432")]
    [InlineData("web-", "web web-1")]
    [InlineData("team=shop", "web team=Shop")]
    [InlineData("nothing", "")]
    public async Task Each_service_is_listed_once_with_what_matched(string text, string expected) =>
        Assert.Equal(expected, await SearchAsync(text, Authorizer.Unlimited));

    [Theory]
    [InlineData("n1", "web", "web 10.0.0.1:80")]
    [InlineData("n2", "web", "")]
    [InlineData("n1", "db", "")]
    public async Task A_token_finds_only_instances_whose_node_and_service_it_may_read(string node, string service, string expected)
    {
        AclRule[] rules =
        [
            new(AclResource.Node, IsPrefix: false, node, AclAccess.Read),
            new(AclResource.Service, IsPrefix: false, service, AclAccess.Read),
        ];
        Assert.Equal(expected, await SearchAsync("10.0.0.", Authorizer.Compile(rules, allowsByDefault: false, "reader")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(ServiceSearchEndpoint.TextLengthMax + 1)]
    public async Task The_text_is_required_and_bounded(int length) =>
        await Assert.ThrowsAsync<ApiRefusedException>(() => SearchAsync(new string('x', length), Authorizer.Unlimited));

    private void Register(string address, ServiceRecord instance) =>
        _log.Apply(new RegisterCommand { Node = new NodeRecord { Node = instance.Node, Address = address }, Service = instance });

    private async Task<string> SearchAsync(string text, Authorizer rights)
    {
        ApiRequest request = TestServer.Request("GET", "/v1/internal/ui/service-search", "text=" + Uri.EscapeDataString(text));
        request.Authorizer = rights;
        using ApiResponse response =
            await new ServiceSearchEndpoint(_log.NewReader()).ReadAsync(request, TestContext.Current.CancellationToken);
        return string.Join(", ", JsonNode.Parse(response.Body.Span)!.AsArray().Select(static row => $"{row!["Name"]} {row["Match"]}"));
    }
}
