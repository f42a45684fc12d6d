using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Kubernetes.Access;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Http;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>A whole gateway process, against a scripted API server and a scripted agent.</summary>
[CiTier]
public sealed class PodTests : GatewayTest
{
    private readonly int _admin = Ports.Take();
    private readonly ChangeSignal _changed = new();
    private readonly ConcurrentQueue<string> _agentCalls = [];
    private readonly ConcurrentQueue<PartReport> _reports = [];
    private string _proxyId = string.Empty;
    private volatile byte[]? _content;
    private volatile Dictionary<string, byte[]>? _secret;
    private volatile bool _isKubernetesDown;
    private volatile bool _isWatchRefused;
    private volatile bool _isAgentDown;
    private int _secretReads;
    private int _legacyPort;
    private Sidecar? _db;

    [Fact]
    public async Task It_follows_its_ConfigMap_without_an_agent_and_keeps_the_last_good_model()
    {
        await AddBackendAsync("a");
        await AddBackendAsync("b");
        await RunAsync(async () =>
        {
            Assert.StartsWith("503", await CallAsync(_admin, "GET /ready"));
            Write(Model(Listener("", Host("", Rule("a")))));
            await UntilAsync("/ready", "200");
            Assert.Equal("200 a GET /", await GetAsync());

            Write([1, 2, 3]);
            await UntilAsync("/status", "key model.json.gz");
            _isKubernetesDown = true;
            _changed.Set();
            await UntilAsync("/status", "503: down");
            Assert.Equal("200 a GET /", await GetAsync());
            Assert.StartsWith("200", await CallAsync(_admin, "GET /ready"));

            Write(Model(Listener("", Host("", Rule("b")))));
            _isKubernetesDown = false;
            await UntilAsync(async () => await GetAsync() == "200 b GET /");
            await UntilAsync(async () => !(await CallAsync(_admin, "GET /status")).Contains("KubernetesErrors"));
        });

        Assert.Empty(_agentCalls);
        Assert.Equal(0, _secretReads);
    }

    [Fact]
    public async Task A_registered_gateway_reports_under_its_ID_although_it_has_no_backend_from_the_catalog()
    {
        _proxyId = "node:shop.pod:web";
        await AddBackendAsync("a");
        Write(Model(Listener("", Host("", Rule("a")))));
        await RunAsync(async () =>
        {
            await UntilAsync("/ready", "200");
            Assert.Equal("200 a GET /", await GetAsync());
            await UntilAsync(() => Task.FromResult(_reports.Any(report => report.Traffic is [{ Succeeded: 1 }])));
        });

        Assert.All(_reports, report => Assert.Equal(("api-gateway", "web", _proxyId), (report.Kind, report.Service, report.ProxyId)));
        Assert.All(_agentCalls, call => Assert.EndsWith("/report", call));
    }

    [Fact]
    public async Task An_unexpected_failure_ends_the_reader()
    {
        Write(Model(Listener("")));
        var access = new ClusterAccess { Server = new Uri($"http://127.0.0.1:{await StartServerAsync(KubernetesAsync)}") };
        var reader = new ModelReader(new ConfigMapGateway("web", "shop", "edge", access), Runtime, _ => throw new NotSupportedException());

        await Assert.ThrowsAsync<NotSupportedException>(() => reader.RunAsync(CancellationToken.None).InTimeAsync());
    }

    [Fact]
    public async Task A_refused_watch_is_retried_ever_later_and_stays_an_error_although_each_list_succeeds()
    {
        _isWatchRefused = true;
        Write(Model(Listener("")));
        var access = new ClusterAccess { Server = new Uri($"http://127.0.0.1:{await StartServerAsync(KubernetesAsync)}") };
        var time = new ManualTime();
        var log = new CollectingLogger<PodTests>();
        await using var runtime = new ProxyRuntime(log, time);
        int published = 0;
        var reader = new ModelReader(new("web", "shop", "edge", access), runtime, _ => Interlocked.Increment(ref published));
        using var stop = new CancellationTokenSource();
        Task running = reader.RunAsync(stop.Token);

        foreach ((int round, double seconds) in new[] { 0.4, 0.8, 1.6, 3.2, 6.4, 10, 10 }.Index())
        {
            // After the list's model is published, the only timer below a minute is the pause before the next list.
            await Eventually.TrueAsync(
                () => Volatile.Read(ref published) > round && time.NextDue < TimeSpan.FromMinutes(1) && time.Armed == 1,
                "the reader pauses");
            Assert.InRange(time.NextDue!.Value.TotalSeconds, seconds / 2, seconds);
            Assert.Contains("may not watch", Assert.Single(log.Lines));
            Assert.Equal(0, runtime.Metrics.KubernetesUp.Value);
            _isWatchRefused = round < 6;
            time.Advance(time.NextDue.Value);
        }

        await Eventually.TrueAsync(() => runtime.Metrics.KubernetesUp.Value > 0, "the watch is accepted");
        Assert.Null(reader.Error);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.InTimeAsync());
    }

    [Fact]
    public async Task It_waits_for_its_Secret_and_reads_it_again_only_for_a_new_digest()
    {
        Write(Secure(digest: "1", route: "first"));
        await RunAsync(async () =>
        {
            await UntilAsync("/ready", "waiting for the Secret");
            WriteSecret(Pem("one", "shop.test"));
            await UntilAsync("/ready", "200");
            int reads = _secretReads;

            Write(Secure(digest: "1", route: "second"));
            await UntilAsync("/status", "second");
            Assert.Equal(reads, _secretReads);

            WriteSecret((Pem("two", "shop.test").Chain, Pem("other", "shop.test").Key));
            Write(Secure(digest: "2", route: "third"));
            await UntilAsync("/status", "third");
            Assert.Equal("one", await SubjectAsync("shop.test"));

            WriteSecret(Pem("two", "shop.test"));
            await UntilAsync(async () => await SubjectAsync("shop.test") == "two");
        });

        GatewayModel Secure(string digest, string route) =>
            Model(Listener("", Host("", Rule(route))) with { Tls = new() { Certificates = ["shop"] } }) with
            {
                Certificates = [new() { Name = "shop", Digest = digest }],
            };

        void WriteSecret((byte[] Chain, byte[] Key) pem) => _secret = new() { ["shop.crt"] = pem.Chain, ["shop.key"] = pem.Key };
    }

    [Fact]
    public async Task It_starts_while_the_agent_is_down_and_asks_it_for_the_backends_of_each_model()
    {
        _isAgentDown = true;
        _db = await AddServiceAsync();
        _db.Apply(Entries(Http), []);
        _legacyPort = await StartServerAsync(TestServer.Echo("legacy"));
        await AddBackendAsync("a");
        Backends.Add(InMesh("legacy") with { Kind = GatewayBackend.Catalog });
        GatewayRule legacy = Rule("legacy", "'Match':{'PathExact':'/legacy'}");
        Write(Model(Listener("", Host("", legacy, Rule("a")))));
        await RunAsync(async () =>
        {
            await UntilAsync("/ready", "waiting for the agent");
            Assert.Equal("200 a GET /", await GetAsync());

            // The gateway reports that it waits before it arms its timer, so the timer may count from after this step.
            Time.Advance(SnapshotComposer.StartDelayMax);
            await Time.SkipPausesAsync(
                SnapshotComposer.StartDelayMax, "it is ready", async () => (await CallAsync(_admin, "GET /ready")).StartsWith("200"));

            _isAgentDown = false;
            await UntilAsync("/status", $"127.0.0.1:{_legacyPort}");
            Assert.Equal("200 legacy GET /legacy", await GetAsync("/legacy"));

            // The agent is holding a blocking read for the earlier model, and the clock stands still.
            await UntilAsync(() => Task.FromResult(_agentCalls.Any(call => call.Contains("hash="))));
            Backends.Add(InMesh("db"));
            Write(Model(Listener("", Host("", legacy, Rule("db")))));
            await Eventually.TrueAsync("the route has moved", async () =>
            {
                string response = await GetAsync();
                Assert.StartsWith("200", response);
                return response == "200 db GET /";
            });
        });
    }

    [Fact]
    public void A_rule_that_is_closed_for_older_gateways_is_served()
    {
        GatewayHost host = new() { Rules = [new() { AllowedAddresses = ["::1"] }] };
        GatewayModel model = PathSpellingGuard.AddTo(
            new GatewayModel { Listeners = [new() { Protocol = GatewayListener.Http, Hosts = [host] }] });

        GatewayModel read = ModelReader.Parse(Compress(MeshJson.Serialize(GatewayModelGuard.Protect(model))));

        Assert.Empty(Assert.Single(read.Listeners[0].Hosts[0].Rules).Error);
    }

    [Fact]
    public void A_model_is_bounded_after_decompression()
    {
        byte[] padded = new byte[ModelReader.ModelBytesMax + 1];
        Array.Fill(padded, (byte)' ');
        "{}"u8.CopyTo(padded);

        Assert.Contains("more than", Assert.Throws<InvalidDataException>(() => ModelReader.Parse(Compress(padded))).Message);
        Assert.Throws<InvalidDataException>(() => ModelReader.Parse([]));
        Assert.Throws<MeshFormatException>(() => ModelReader.Parse(Compress("{\"Listeners\":["u8.ToArray())));
        Assert.Empty(ModelReader.Parse(Compress("{\"OfALaterRelease\":1}"u8.ToArray())).Listeners);
    }

    [Theory]
    [InlineData("edge")]
    [InlineData("shop/")]
    [InlineData("shop/..")]
    [InlineData("shop/a,b")]
    [InlineData("a/b/c")]
    public void The_ConfigMap_needs_a_namespace_and_a_name(string text) =>
        Assert.Contains("NAMESPACE/NAME", Assert.Throws<FormatException>(() => ConfigMapGateway.Parse("web", text, _ => null)).Message);

    private static byte[] Compress(byte[] json)
    {
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(json);
        }

        return compressed.ToArray();
    }

    private static object InstanceAt(int port) => new { Service = new { Address = "127.0.0.1", Port = port } };

    private void Write(GatewayModel model) => Write(Compress(MeshJson.Serialize(model)));

    private void Write(byte[] content)
    {
        _content = content;
        _changed.Set();
    }

    private async Task RunAsync(Func<Task> test)
    {
        var access = new ClusterAccess { Server = new Uri($"http://127.0.0.1:{await StartServerAsync(KubernetesAsync)}") };
        var options = new ProxyOptions(new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(AgentAsync)}" }, [])
        {
            Gateway = new ConfigMapGateway("web", "shop", "edge", access) { ProxyId = _proxyId },
            AdminAddress = new IPEndPoint(IPAddress.Loopback, _admin),
        };
        using var stop = new CancellationTokenSource();
        await using var host = new ProxyHost(options, Log, Time);
        Task running = host.RunAsync(stop.Token);
        try
        {
            await test();
        }
        finally
        {
            await stop.EndAsync(running);
        }

        Assert.DoesNotContain(Log.Lines, line => line.Contains("Internal error"));
    }

    private Task UntilAsync(string path, string text) => UntilAsync(async () =>
        await CallAsync(_admin, $"GET {path}") is var response && (text == "200" ? response.StartsWith(text) : response.Contains(text)));

    private Task UntilAsync(Func<Task<bool>> condition) => SkipPausesAsync("the gateway follows", condition);

    private async Task KubernetesAsync(HttpContext context)
    {
        if (context.Request.Path == "/api/v1/namespaces/shop/secrets/edge")
        {
            Interlocked.Increment(ref _secretReads);
            Dictionary<string, byte[]>? data = _secret;
            context.Response.StatusCode = data is null ? 404 : 200;
            await context.Response.WriteAsync(JsonSerializer.Serialize(new { data }));
            return;
        }

        if (_isKubernetesDown)
        {
            context.Response.StatusCode = 503;
            await context.Response.WriteAsync("""{"message":"down"}""");
            return;
        }

        if (!context.Request.Query.ContainsKey("watch"))
        {
            await context.Response.WriteAsync(JsonSerializer.Serialize(new { items = ConfigMaps() }));
            return;
        }

        if (_isWatchRefused)
        {
            context.Response.StatusCode = 403;
            await context.Response.WriteAsync("""{"message":"may not watch"}""");
            return;
        }

        for (Task changed = _changed.Next; !_isKubernetesDown; changed = _changed.Next)
        {
            foreach (object map in ConfigMaps())
            {
                await context.Response.WriteAsync(JsonSerializer.Serialize(new { type = "MODIFIED", @object = map }) + "\n");
            }

            await changed.WaitAsync(context.RequestAborted);
        }
    }

    private object[] ConfigMaps() =>
        _content is { } content ? [new { binaryData = new Dictionary<string, byte[]> { [ModelReader.ModelKey] = content } }] : [];

    private async Task AgentAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        _agentCalls.Enqueue(context.Request.Path + context.Request.QueryString);
        if (_isAgentDown)
        {
            context.Response.StatusCode = 500;
            return;
        }

        if (context.Request.Path == "/v1/agent/connect/report")
        {
            _reports.Enqueue((await JsonSerializer.DeserializeAsync(context.Request.Body, OutcomeJson.Default.PartReport))!);
            return;
        }

        // An agent responds at once if any target is new.
        bool knowsAllTargets = query.ContainsKey("target") && query["target"].All(target => target!.Contains("index=1"));
        if (query.ContainsKey("hash") || query.ContainsKey("index") || knowsAllTargets)
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        }

        ProxyFeed feed = Web.Feed(Entries(Http));
        object body = context.Request.Path.Value!.Split('/') switch
        {
            [.., "proxy-config", ""] =>
                MeshJson.Serialize(feed with { Hash = "1", Upstreams = query["upstream"] == "db" ? feed.Upstreams : [] }),
            [.., "proxy-health"] => query["target"].Select((target, position) => new
            {
                Target = position,
                Status = 200,
                Index = 1,
                Instances = new[] { InstanceAt(target!.Contains("=db&") ? _db!.Port : _legacyPort) },
            }),
            [.., "roots"] => TestCa.Roots(TestCa.Shared),
            _ => TestCa.Shared.Leaf([TestCa.UriOf("web")]),
        };
        await context.Response.Body.WriteAsync(body as byte[] ?? JsonSerializer.SerializeToUtf8Bytes(body), context.RequestAborted);
    }
}
