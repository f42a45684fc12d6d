using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Terminating;

/// <summary>The leaves, files and host names of links, against a scripted agent and resolver.</summary>
public sealed class LinkWatcherTests : GatewayTest
{
    private readonly ConcurrentDictionary<string, ConnectLeaf> _signed = new() { ["db"] = Leaf("db") };
    private readonly ConnectRoots _roots = TestCa.Roots(TestCa.Shared);
    private volatile string[] _addresses = ["127.0.0.1", "127.0.0.2"];
    private volatile ProxySnapshot? _published;

    private IReadOnlyList<string> Problems => _published!.Links.Problems;

    [Fact]
    public async Task A_denied_service_stops_no_other_and_each_leaf_follows_the_agent()
    {
        Links.Add(new() { Name = "cache" });
        await WatchAsync([], async () =>
        {
            await SkipPausesAsync(() => LeafOf("db") is not null && Problems.Any(it => it.Contains("needs service:write on \"cache\"")));
            Assert.Null(LeafOf("cache"));
            Assert.Single(Log.Lines, line => line.Contains("has a problem") && line.Contains("needs service:write"));

            Credentials first = LeafOf("db")!;
            _signed["cache"] = Leaf("cache");
            Time.Advance(LeafPoller.RetryInterval);
            await SkipPausesAsync(() => LeafOf("cache") is not null && Problems.Count == 0);
            Assert.Same(first, LeafOf("db"));

            _signed["db"] = Leaf("db");
            _signed.TryRemove("cache", out _);

            // Each step ends when a leaf is due, so the clock does not move during a read.
            Time.Advance(LeafPoller.Interval - LeafPoller.RetryInterval);
            await SkipPausesAsync(() => LeafOf("db") != first);
            Time.Advance(LeafPoller.RetryInterval);
            await SkipPausesAsync(() => Problems.Any(problem => problem.Contains("cache keeps its last certificate")));
            Assert.NotNull(LeafOf("cache"));
        });
    }

    [Fact]
    public async Task A_host_name_stands_for_all_its_addresses_and_a_failure_keeps_them()
    {
        await WatchAsync(["{'Kind':'service-defaults','Name':'db','Destination':{'Addresses':['db.example'],'Port':80}}"], async () =>
        {
            await SkipPausesAsync(() => Resolved() == "127.0.0.1:80 127.0.0.2:80");
            _addresses = [];
            await SkipPausesAsync(() => Problems.Any(problem => problem.StartsWith("host db.example keeps its last addresses")));
            Assert.Equal("127.0.0.1:80 127.0.0.2:80", Resolved());

            _addresses = ["127.0.0.3"];
            await SkipPausesAsync(() => Resolved() == "127.0.0.3:80" && Problems.Count == 0);
        });

        string Resolved() =>
            string.Join(' ', _published!.Instances.Values.SelectMany(all => all).Select(it => it.Address.EndPoint).Distinct());
    }

    [Fact]
    public async Task Files_are_read_again_and_a_broken_one_keeps_the_last_content()
    {
        using var site = new TlsSite();
        TlsDirectories.Add(site.Folder);
        Links[0] = Links[0] with { CaFile = site.PathOf("later.pem") };
        await WatchAsync([], async () =>
        {
            await SkipPausesAsync(() => Problems.Any(problem => problem.Contains("db is not served: CAFile: open")));
            File.Move(site.PathOf("ca.pem"), site.PathOf("later.pem"));
            await SkipPausesAsync(() => Material() is not null);

            TlsMaterial good = Material()!;
            await File.WriteAllTextAsync(site.PathOf("later.pem"), "half");
            await SkipPausesAsync(() => Problems.Any(problem => problem.Contains("db keeps its last TLS files")));
            Assert.Same(good, Material());
        });

        TlsMaterial? Material() => _published!.Links.Files.Values.Single().Value;
    }

    [Fact]
    public void A_gateway_without_a_registration_keeps_following_its_links()
    {
        ProxyFeed registered = GatewayFeed([]);
        ProxyFeed byName = GatewayFeed(Entries(DenyWeb)) with { Service = new() };
        ProxyConfig config = ConfigCompiler.Compile(FeedFollower.Combine(registered, byName, byName));

        Assert.Equal(new IPEndPoint(IPAddress.Loopback, Gateway.Port), Assert.Single(config.Listeners).Address);
        Assert.False(LinkTable.Of(config)!.Services[0].Inbound.Intentions.For("web").Connection.Allowed);
    }

    private static ConnectLeaf Leaf(string service) => TestCa.Shared.Leaf([TestCa.UriOf(service)]);

    private Credentials? LeafOf(string service) => _published!.Links.Leaves[service].Value;

    private async Task WatchAsync(string[] entries, Func<Task> test)
    {
        await using var runtime = new ProxyRuntime(Log, Time) { TlsDirectories = TlsDirectories, LookUpHost = LookUp };
        var options = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(AgentAsync)}" };
        await using var session = new AgentSession(options, login: null, runtime);
        var watcher = new LinkWatcher(session, snapshot => _published = snapshot);
        watcher.Update(new ProxySnapshot(ConfigCompiler.Compile(GatewayFeed(Entries(entries))), Gateway.Credentials, []), _roots);
        Assert.Null(_published);

        using var stop = new CancellationTokenSource();
        Task running = watcher.RunAsync(stop.Token);
        try
        {
            await Eventually.TrueAsync(() => _published is not null, "the gateway has tried each link");
            await test();
        }
        finally
        {
            await stop.EndAsync(running);
        }

        Assert.Equal(0, runtime.Metrics.Bugs.Value);
    }

    private Task<IPAddress[]> LookUp(string host) => _addresses is [_, ..] addresses
        ? Task.FromResult(Array.ConvertAll(addresses, IPAddress.Parse))
        : Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain));

    private Task AgentAsync(HttpContext context)
    {
        bool isAllowed = _signed.TryGetValue(context.Request.Path.Value!.Split('/')[^1], out ConnectLeaf? leaf);
        context.Response.StatusCode = isAllowed ? 200 : 403;
        return context.Response.WriteAsync(isAllowed ? JsonSerializer.Serialize(leaf) : "Permission denied", context.RequestAborted);
    }
}
