using System.Net;
using System.Net.Sockets;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Datacenters;

/// <summary>Calls that another datacenter answers, between servers with real connections.</summary>
public sealed class DatacenterCallsTests
{
    /// <summary>Holds its port and does not listen there: connections are refused.</summary>
    private sealed class Nobody : IDisposable
    {
        private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        public Nobody() => _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        public string Address => _socket.LocalEndPoint!.ToString()!;

        public void Dispose() => _socket.Dispose();
    }

    [Fact]
    public async Task A_call_is_answered_by_the_datacenter_that_it_names()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];

        Assert.Equal((200, "true"), await here.CallAsync("PUT", "/v1/kv/a", "dc=dc2", "x"));
        Assert.Equal(404, (await here.CallAsync("GET", "/v1/kv/a")).Status);
        Assert.Equal((200, "x"), await here.CallAsync("GET", "/v1/kv/a", "dc=dc2&raw"));
        Assert.Equal((200, "x"), await there.CallAsync("GET", "/v1/kv/a", "dc=dc2&raw"));
    }

    [Fact]
    public async Task An_unknown_datacenter_and_one_that_cannot_be_reached_are_told_apart()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        using var nobody = new Nobody();
        here.OtherDatacenters["dc2"] = [nobody.Address];
        Assert.Equal((500, "No path to datacenter"), await here.CallAsync("GET", "/v1/kv/a", "dc=dc3"));
        (int status, string text) = await here.CallAsync("GET", "/v1/kv/a", "dc=dc2");
        Assert.Equal(500, status);
        Assert.StartsWith("Remote DC has no server currently reachable: ", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "/v1/kv/a")]
    [InlineData("PUT", "/v1/kv/a")]
    public async Task When_a_server_cannot_be_reached_the_next_one_answers(string method, string path)
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        Assert.Equal(200, (await there.CallAsync("PUT", "/v1/kv/a")).Status);
        using var nobody = new Nobody();
        here.OtherDatacenters["dc2"] = [nobody.Address, there.Address];
        Assert.Equal(200, (await here.CallAsync(method, path, "dc=dc2")).Status);
        here.OtherDatacenters["dc2"] = [there.Address, nobody.Address];
        Assert.Equal(200, (await here.CallAsync(method, path, "dc=dc2")).Status);
    }

    [Fact]
    public async Task Tokens_travel_but_for_those_that_only_the_own_datacenter_knows()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1", new AclOptions { IsEnabled = true });
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];
        string? seen = null;
        there.OnEcho = request =>
        {
            seen = request.Token;
            return ApiResponse.Empty();
        };
        await here.Raft.ApplyAsync(new AclSetCommand(new TokenRecord { AccessorId = "a1", SecretId = "global" }));
        await here.Raft.ApplyAsync(new AclSetCommand(new TokenRecord { AccessorId = "a2", SecretId = "local", Local = true }));

        foreach ((string secret, string expected) in new[] { ("global", "global"), ("local", string.Empty), ("unknown here", "unknown here") })
        {
            using ApiResponse answer = await here.Api.InvokeAsync(
                new ApiRequest
                {
                    Method = "PUT",
                    Path = "/v1/echo",
                    Query = ApiQuery.Parse("dc=dc2")!,
                    BodyStream = Stream.Null,
                    Token = secret,
                    Source = new ApiSource("client", "dc1", "127.0.0.1"),
                },
                TestContext.Current.CancellationToken);
            Assert.Equal((200, expected), (answer.Status, seen));
        }
    }

    [Fact]
    public async Task A_handler_that_names_another_datacenter_is_answered_by_that_datacenter()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];
        here.OnEcho = static _ => ApiResponse.ForwardTo("dc2");
        there.OnEcho = static _ => ApiResponse.Text(200, "from dc2");
        Assert.Equal((200, "from dc2"), await here.CallAsync("GET", "/v1/leader"));

        here.OnEcho = static _ => ApiResponse.ForwardTo("dc3");
        Assert.Equal((500, "No path to datacenter"), await here.CallAsync("GET", "/v1/leader"));
    }

    [Fact]
    public async Task A_handler_may_forward_before_it_checks_permissions_but_may_not_succeed()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];
        there.OnEcho = static _ => ApiResponse.Text(200, "from dc2");
        var permission = Permission.CheckedByHandler(AclAccess.Read, AclResource.Service);
        var operation = new ApiOperation("GET", ApiScope.Leader, permission, (request, _) => new(here.OnEcho(request)));
        here.Serve(new ApiRouter([new ApiRoute("/v1/leader", operation)]));

        here.OnEcho = static _ => ApiResponse.ForwardTo("dc2");
        Assert.Equal((200, "from dc2"), await here.CallAsync("GET", "/v1/leader"));

        here.OnEcho = static _ => ApiResponse.Empty();
        await Assert.ThrowsAsync<InvalidOperationException>(() => here.CallAsync("GET", "/v1/leader"));
    }

    [Fact]
    public async Task Datacenters_that_pass_a_call_on_to_each_other_are_found_out()
    {
        await using TestServer here = await TestServer.AloneAsync("dc1");
        await using TestServer there = await TestServer.AloneAsync("dc2");
        here.OtherDatacenters["dc2"] = [there.Address];
        there.OtherDatacenters["dc1"] = [here.Address];
        here.OnEcho = static _ => ApiResponse.ForwardTo("dc2");
        there.OnEcho = static _ => ApiResponse.ForwardTo("dc1");
        (int status, string text) = await here.CallAsync("GET", "/v1/leader");
        Assert.Equal(500, status);
        Assert.Contains("check their primary_datacenter", text, StringComparison.Ordinal);
    }
}
