using System.Globalization;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>The index of a key list depends only on what the caller may read, and still serves blocking queries.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class HiddenKeyTests(SecuredAgents agents)
{
    private readonly string _root = Guid.NewGuid().ToString("N");

    private OurAgent Server => agents.Primary;

    [Theory]
    [InlineData("keys")]
    [InlineData("recurse")]
    public async Task A_prefix_with_hidden_or_deleted_keys_looks_like_an_empty_one(string form)
    {
        await WriteAsync("PUT present", "PUT deleted", "DELETE deleted", "PUT other");

        ulong empty = await IndexAsync("", $"absent?{form}");

        Assert.Equal(empty, await IndexAsync("", $"pres?{form}"));
        Assert.Equal(empty, await IndexAsync("", $"dele?{form}"));
    }

    [Theory]
    [InlineData("PUT public/new")]
    [InlineData("DELETE public/a")]
    [InlineData("DELETE public/?recurse")]
    [InlineData("DELETE pub?recurse")]
    [InlineData("DELETE ?recurse")]
    public async Task Only_a_visible_change_ends_a_blocking_query(string change)
    {
        string token = await Server.TokenAsync(
            $$"""key_prefix "{{_root}}/public/" { policy = "read" } key "{{_root}}/own" { policy = "read" }""");
        await WriteAsync("PUT public/a", "PUT public/b", "PUT own");
        ulong before = await IndexAsync(token, "?recurse");
        Task<ulong> waiting = IndexAsync(token, $"?recurse&index={before}");

        await WriteAsync("PUT hidden", "DELETE hidden");
        Assert.Equal(before, await IndexAsync(token, "?recurse"));
        await WriteAsync(change);

        Assert.Equal(await IndexAsync(AclHttp.Root, "?recurse"), await waiting.InTimeAsync());
    }

    private async Task WriteAsync(params string[] requests)
    {
        foreach (string request in requests)
        {
            await Server.JsonAsync(request.Replace(" ", $" kv/{_root}/", StringComparison.Ordinal));
        }
    }

    private async Task<ulong> IndexAsync(string token, string rest)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/kv/{_root}/{rest}") { Headers = { { "X-Consul-Token", token } } };
        using HttpResponseMessage response = await Server.Http.SendAsync(request);
        return ulong.Parse(response.Headers.GetValues("X-Consul-Index").Single(), CultureInfo.InvariantCulture);
    }
}
