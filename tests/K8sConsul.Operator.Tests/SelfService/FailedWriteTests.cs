using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.SelfService;
using K8sConsul.Operator.Tests.Reconciliation;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests.SelfService;

/// <summary>Failures that real servers do not produce on demand. One scripted HTTP server stands for Consul and for Kubernetes.</summary>
public sealed class FailedWriteTests : IAsyncLifetime
{
    private const string OwnKeys = """key_prefix "shop/" { policy = "read" }""";
    private const string OtherKeys = """key_prefix "bank/" { policy = "read" }""";

    private static readonly DateTime Now = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly ConsulCluster _cluster = new()
    {
        Metadata = new() { Name = "consul", NamespaceProperty = "consul", Uid = "cluster" },
        Spec = new() { Access = [new AccessSpec { Namespaces = ["shop"], Write = new() { KeyPrefixes = ["shop/"] } }] },
    };

    private readonly Dictionary<string, JsonNode> _tokens = [];
    private readonly ScriptedConsul _consul = new();
    private WebApplication _server = null!;
    private KubeApi _api = null!;
    private JsonNode? _policy;
    private V1Secret? _secret;

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(RespondAsync);
        await _server.StartAsync();
        string address = _server.Urls.Single();
        _api = new KubeApi(new KubernetesClientConfiguration { Host = address }, "test", TimeProvider.System);
        _consul.Server = ConsulClient.TryCreate(new ConsulClientOptions { Address = address }, out _);
    }

    public async ValueTask DisposeAsync()
    {
        _consul.Server?.Dispose();
        _api.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_rotation_that_cannot_change_the_Secret_does_not_pile_up_tokens()
    {
        ConsulToken resource = Token("1h");
        TokenSecret issued = StoreToken(resource);
        _secret = issued.ToSecret(NamedObjects.OwnedBy(resource, "web"), new ClientSettings("http://consul", null));
        for (int reconcile = 0; reconcile < 3; reconcile++)
        {
            Assert.Equal("ReconcileFailed", await SyncAsync(resource));
        }

        Assert.Contains(issued.Accessor, _tokens.Keys);
        Assert.Equal(2, _tokens.Count);
    }

    [Theory]
    [InlineData(null, "ReconcileFailed")]
    [InlineData("30m", "InvalidSpec")]
    public async Task Deleting_the_Secret_ends_its_token_even_if_no_new_one_can_be_issued(string? rotateAfter, string reason)
    {
        ConsulToken resource = Token(rotateAfter);
        StoreToken(resource);
        Assert.Equal(reason, await SyncAsync(resource));
        Assert.Empty(_tokens);
    }

    [Theory]
    [InlineData(OtherKeys, "")]
    [InlineData(OwnKeys, OwnKeys)]
    public async Task A_policy_whose_new_rules_Consul_refuses_keeps_only_granted_rules(string before, string after)
    {
        var resource = new ConsulPolicy
        {
            Kind = nameof(ConsulPolicy),
            Metadata = Metadata(),
            Spec = new() { Rules = """key "shop/new" { policy = "read" }""" },
        };
        string mark = OwnerMark.Of(resource, _cluster).ToString();
        _policy = new JsonObject { ["ID"] = "policy", ["Name"] = "web--shop", ["Description"] = mark, ["Rules"] = before };
        Assert.Equal("ConsulAgentError", await SyncAsync(resource));
        Assert.Equal(after, (string?)_policy["Rules"] ?? "");
    }

    [Theory]
    [InlineData(new string?[] { }, false)]
    [InlineData(new string?[] { "shop" }, false)]
    [InlineData(new string?[] { "shop", "consul" }, true)]
    [InlineData(new string?[] { null }, true)]
    public async Task Keys_lose_their_finalizer_only_once_their_cluster_is_known_to_be_gone(string?[] listedScopes, bool isReleased)
    {
        var resource = new ConsulKeys { Metadata = Metadata(), Status = new() { Cluster = "consul/consul" } };
        resource.Metadata.DeletionTimestamp = Now;
        resource.Metadata.Finalizers = [KeySync.Finalizer];
        var kind = new OneResource(resource);
        var reconciler = new SelfServiceReconciler(_api, _consul, [kind], TimeProvider.System, NullLogger.Instance);
        await reconciler.ReconcileUnassignedAsync([], listedScopes, default);
        Assert.Equal(isReleased, kind.IsPatched);
    }

    private static V1ObjectMeta Metadata() => new() { Name = "web", NamespaceProperty = "shop", Uid = "resource" };

    private static ConsulToken Token(string? rotateAfter) =>
        new() { Kind = nameof(ConsulToken), Metadata = Metadata(), Spec = new() { RotateAfter = rotateAfter } };

    private TokenSecret StoreToken(ConsulToken resource)
    {
        var issued = TokenSecret.Issue(Now.AddDays(-1));
        string mark = OwnerMark.Of(resource, _cluster).ToString();
        _tokens[issued.Accessor] = new JsonObject { ["AccessorID"] = issued.Accessor, ["Description"] = mark };
        return issued;
    }

    /// <returns>Why the resource is not synced.</returns>
    private async Task<string?> SyncAsync(IConsulResource resource)
    {
        var kind = new OneResource(resource);
        Declared[] declared = [.. kind.Snapshot()];
        var state = new ClusterState { Layout = new ClusterLayout(_cluster, "consul"), Now = Now };
        var memory = new ClusterMemory(new NamedObjects(_api, TimeProvider.System));
        await new AclSync(new SyncContext(state, "server", _consul, declared, [kind], default) { Api = _api, Memory = memory }).RunAsync();
        return declared[0].Failure?.Reason;
    }

    private async Task RespondAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        (int status, string text) = Respond(context.Request.Method, context.Request.Path.Value!.Split('/'), await body.ReadToEndAsync());
        context.Response.StatusCode = status;
        await context.Response.WriteAsync(text);
    }

    /// <summary>Kubernetes refuses every write of a Secret, and Consul refuses all new rules.</summary>
    private (int Status, string Text) Respond(string method, string[] path, string body)
    {
        switch (method, path)
        {
            case ("GET", [.., "secrets", _]):
                return _secret is null ? (404, "not found") : (200, KubeJson.Serialize(_secret));
            case ("GET", [.., "tokens"]):
                return (200, $"[{string.Join(',', _tokens.Values)}]");
            case ("GET", [.., "policies"]):
                return (200, $"[{_policy}]");
            case ("GET", [.., "roles" or "binding-rules"]):
                return (200, "[]");
            case ("PUT", [.., "token"]):
                JsonNode token = JsonNode.Parse(body)!;
                _tokens[(string)token["AccessorID"]!] = token;
                return (200, body);
            case ("DELETE", [.., "token", var accessor]):
                _tokens.Remove(accessor);
                return (200, "true");
            case ("PUT", [.., "policy", _]) when (string?)JsonNode.Parse(body)!["Rules"] is null or "":
                _policy = JsonNode.Parse(body);
                return (200, body);
            default:
                return (400, "refused");
        }
    }

    private sealed class OneResource(IConsulResource resource) : IWatchedKind
    {
        public bool IsPatched { get; private set; }

        public string Kind => resource.Kind;

        public string? Namespace => null;

        public Task Ready => Task.CompletedTask;

        public bool IsListed => true;

        public IEnumerable<Declared> Snapshot() => [new Declared(this, resource)];

        public Task RunAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<string> PatchAsync(ObjectKey key, JsonObject patch, string? subresource, CancellationToken cancellationToken)
        {
            IsPatched = true;
            return Task.FromResult("2");
        }
    }
}
