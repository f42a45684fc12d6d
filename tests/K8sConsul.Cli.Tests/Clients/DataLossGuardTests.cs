using System.Globalization;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Clients.Tests;

/// <summary>A source has loaded one key with the index 20 from the server <c>old</c>, and then reads an empty list.</summary>
public sealed class DataLossGuardTests : IAsyncLifetime
{
    private const string Keys = """[{"Key": "app/a", "ModifyIndex": 20}]""";

    private readonly WebApplication _agent = TestApplication.Builder().Build();
    private AgentConnection _connection = null!;
    private DataLossGuard _guard = null!;
    private IResult _list = Results.Text(Keys);
    private IResult _keyAtLeader = Results.NotFound();
    private string? _server = "old";
    private int _catalogStatus = 200;
    private int _index;
    private int _losses;

    public async ValueTask InitializeAsync()
    {
        _agent.MapGet(
            "/v1/catalog/service/consul",
            () => Results.Text(_server is null ? "[]" : $$"""[{"ID": "{{_server}}"}]""", statusCode: _catalogStatus));
        _agent.MapGet("/v1/kv/app/", () => _list);
        _agent.MapGet("/v1/kv/app/a", (HttpResponse response) =>
        {
            response.Headers["X-Consul-Index"] = _index.ToString(CultureInfo.InvariantCulture);
            return _keyAtLeader;
        });
        await _agent.StartAsync();
        _connection = new AgentConnection(new ConsulOptions { Address = _agent.Urls.Single() }, TimeProvider.System);
        _guard = new DataLossGuard(
            _connection, async token => (await _connection.SendAsync(KvApi.List("app/"), token)).Value, () => _losses++);
        Assert.Single(await NextAsync());
        _list = Results.NotFound();
    }

    public ValueTask DisposeAsync()
    {
        _connection.Dispose();
        return _agent.DisposeAsync();
    }

    [Theory]
    [InlineData(null, 21, null, true)]
    [InlineData(403, 21, null, true)]
    [InlineData(500, 21, "old", true)]
    [InlineData(null, 20, "old", false)]
    [InlineData(500, 1, "old", false)]
    [InlineData(500, 99, "new", false)]
    [InlineData(500, 99, null, false)]
    public async Task Only_a_later_write_to_the_same_cluster_is_a_deletion(int? failure, int index, string? server, bool isDeletion)
    {
        if (failure is { } status)
        {
            _list = Results.StatusCode(status);
            await Assert.ThrowsAsync<ConsulException>(NextAsync);
            _list = Results.NotFound();
        }

        _index = index;
        _server = server;

        Assert.Equal(isDeletion ? 0 : 1, (await NextAsync()).Count);
        Assert.Equal(isDeletion ? 0 : 1, _losses);
    }

    [Fact]
    public async Task A_failed_read_of_the_catalog_does_not_turn_a_deletion_into_a_loss()
    {
        _list = Results.StatusCode(500);
        await Assert.ThrowsAsync<ConsulException>(NextAsync);
        _catalogStatus = 500;
        _list = Results.Text(Keys);
        Assert.Single(await NextAsync());
        _list = Results.StatusCode(500);
        await Assert.ThrowsAsync<ConsulException>(NextAsync);

        _list = Results.NotFound();
        _index = 21;
        await Assert.ThrowsAsync<ConsulException>(NextAsync);
        _catalogStatus = 200;

        Assert.Empty(await NextAsync());
        Assert.Equal(0, _losses);
    }

    [Fact]
    public async Task Other_writes_do_not_turn_a_loss_into_a_deletion()
    {
        _index = 1;
        Assert.Single(await NextAsync());
        _index = 99;
        Assert.Single(await NextAsync());
        Assert.Equal(1, _losses);
    }

    [Fact]
    public async Task The_empty_list_of_a_server_that_is_behind_is_ignored()
    {
        _keyAtLeader = Results.Text(Keys);
        Assert.Single(await NextAsync());

        _keyAtLeader = Results.NotFound();
        _index = 21;
        Assert.Empty(await NextAsync());
        Assert.Equal(0, _losses);
    }

    private Task<List<KvPair>> NextAsync() => _guard.NextAsync(CancellationToken.None);
}
