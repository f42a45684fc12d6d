using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>The bound on the age of a JWT is stored only when all servers know it.</summary>
public sealed class MeshLoginUpgradeTests
{
    [Theory]
    [InlineData("Invalid Auth Method: error decoding config: json: unknown field \"MaxJWTAge\"")]
    [InlineData("records of format version 8 cannot be stored yet: server 10.0.0.1:8300 is of an older release")]
    public async Task The_bound_is_added_after_the_upgrade(string refusal)
    {
        await using var server = new AuthMethodServer { Refusal = refusal };

        await EnsureAsync(server);
        await EnsureAsync(server);
        Assert.Null(Assert.Single(server.Stored)["Config"]!["MaxJWTAge"]);

        server.Refusal = null;
        await EnsureAsync(server);
        await EnsureAsync(server);
        Assert.Equal([null, "1h"], server.Stored.Select(static method => (string?)method["Config"]!["MaxJWTAge"]));
    }

    [Fact]
    public async Task Another_failure_does_not_drop_the_bound()
    {
        await using var server = new AuthMethodServer { Refusal = "leadership lost while committing log" };

        await Assert.ThrowsAsync<ConsulException>(() => EnsureAsync(server));

        Assert.Empty(server.Stored);
    }

    private static async Task EnsureAsync(AuthMethodServer server)
    {
        using ConsulClient client = ConsulClient.TryCreate(new() { Address = server.Address }, out _)!;
        var identities = new MeshIdentities("east/consul", "default", [], HasAcls: true, null);
        AclAuthMethod method = MeshLogin.Method(identities, new JsonObject { ["keys"] = new JsonArray() });
        await MeshLoginWriter.EnsureMethodAsync(new ScriptedConsul { Server = client }, "", method, CancellationToken.None);
    }

    /// <summary>Stores one auth method, and refuses the bound in the words of an older cluster.</summary>
    private sealed class AuthMethodServer : IAsyncDisposable
    {
        private readonly HttpListener _listener = new();
        private readonly CancellationTokenSource _stopping = new();
        private readonly Task _serving;

        public AuthMethodServer()
        {
            _listener.Prefixes.Add($"http://{Address}/");
            _listener.Start();
            _serving = ServeAsync();
        }

        public string Address { get; } = $"127.0.0.1:{Ports.Take(1)[0]}";

        /// <summary>The error for a method with the bound; null accepts it.</summary>
        public string? Refusal { get; set; }

        public List<JsonNode> Stored { get; } = [];

        public async ValueTask DisposeAsync()
        {
            await _stopping.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _serving);
            _listener.Close();
            _stopping.Dispose();
        }

        private async Task ServeAsync()
        {
            while (true)
            {
                HttpListenerContext context = await _listener.GetContextAsync().WaitAsync(_stopping.Token);
                JsonNode? written = context.Request.HttpMethod == "PUT" ? await JsonNode.ParseAsync(context.Request.InputStream) : null;
                (context.Response.StatusCode, string body) = Respond(written);
                context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
            }
        }

        private (int Status, string Body) Respond(JsonNode? written)
        {
            if (written is not null)
            {
                if (Refusal is not null && written["Config"]!["MaxJWTAge"] is not null)
                {
                    return (500, Refusal);
                }

                Stored.Add(written);
            }

            return Stored is [.., var last] ? (200, last.ToJsonString()) : (404, string.Empty);
        }
    }
}
