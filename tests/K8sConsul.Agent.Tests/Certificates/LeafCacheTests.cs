using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using K8sConsul.Agent.Certificates;
using K8sConsul.Api;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Server.Certificates;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Certificates;

/// <summary>The cache on a fake clock, with scripted servers that sign leaves for one day.</summary>
public sealed class LeafCacheTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly Channel<bool> _rotations = Channel.CreateUnbounded<bool>();
    private readonly CertificateAuthority _issuer;
    private readonly CaWatch _watch;
    private readonly LeafCache _cache;
    private CaStatus _status = new(1, 1, "id", [new CaRootRecord { Id = "first", Active = true }], new Dictionary<string, string>());
    private Task _gate = Task.CompletedTask;
    private double _random = 0.5;
    private int _signingStatus = 200;
    private int _requests;

    public LeafCacheTests()
    {
        IssuedCertificate root = CertificateAuthority.Create(3650, [], _time.GetUtcNow());
        _issuer = CertificateAuthority.TryOpen(root.Certificate, root.Key, out _)!;
        var source = new ApiSource("n1", "dc1", string.Empty);
        _watch = new CaWatch(StatusAsync, source, _time, () => _random, NullLogger.Instance);
        _cache = new LeafCache(_watch, SignAsync, source, _time, () => _random, NullLogger.Instance)
        {
            Capacity = 2,
            RotationSpread = TimeSpan.FromSeconds(30),
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _cache.DisposeAsync();
        _issuer.Dispose();
    }

    [Theory]
    [InlineData(0, 0.6)]
    [InlineData(1, 0.9)]
    public async Task A_blocked_reader_gets_each_renewal_over_many_lifetimes(double random, double fraction)
    {
        _random = random;
        Leaf leaf = await ReadAsync();
        for (int count = 1; count <= 20; count++)
        {
            _time.Advance(leaf.NotAfter.AddDays(fraction - 1).AddSeconds(-1) - _time.GetUtcNow());
            Assert.Same(leaf, await ReadAsync());
            Task<Leaf> blocked = ReadAsync(after: leaf);
            _time.Advance(TimeSpan.FromSeconds(2));
            Leaf next = await blocked;
            Assert.True(next.Index > leaf.Index && next.NotAfter > leaf.NotAfter);
            Assert.Equal((count + 1, next.NotAfter), (_requests, _cache.EarliestExpiry!.Value));
            leaf = next;
        }
    }

    [Fact]
    public async Task Only_the_latest_unused_leaves_are_kept_and_none_is_lost_during_an_outage()
    {
        var source = new ApiSource("n1", "dc1", string.Empty);
        await using var cache = new LeafCache(_watch, SignAsync, source, _time, () => _random, NullLogger.Instance) { UnusedMax = 1 };
        foreach (string service in (string[])["first", "second", "third"])
        {
            await IsHitAsync(service);
            _time.Advance(TimeSpan.FromHours(1));
        }

        _signingStatus = 500;
        await Assert.ThrowsAsync<ApiRefusedException>(() => IsHitAsync("fourth"));
        Assert.True(await IsHitAsync("second"));

        _signingStatus = 200;
        Assert.False(await IsHitAsync("first"));

        async Task<bool> IsHitAsync(string service) =>
            (await cache.GetAsync(service, string.Empty, 0, TimeSpan.Zero, CancellationToken.None).InTimeAsync()).IsHit;
    }

    [Fact]
    public async Task Without_servers_a_leaf_is_served_until_it_expires()
    {
        Leaf leaf = await ReadAsync();
        _signingStatus = 500;
        _time.Advance(TimeSpan.FromHours(23));
        Assert.Same(leaf, await ReadAsync());
        Assert.Same(leaf, await ReadAsync());
        Assert.Equal(2, _requests);

        _time.Advance(TimeSpan.FromHours(1));
        await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync());
        _signingStatus = 200;
        Assert.NotSame(leaf, await ReadAsync());
    }

    [Fact]
    public async Task A_renewal_that_hangs_does_not_hold_back_a_valid_leaf()
    {
        Leaf leaf = await ReadAsync();
        _gate = new TaskCompletionSource().Task;
        _time.Advance(TimeSpan.FromHours(23));
        Task<Leaf> reading = ReadAsync();
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Same(leaf, await reading);
    }

    [Fact]
    public async Task Readers_share_one_request_but_not_the_denial_of_another_token()
    {
        var gate = new TaskCompletionSource();
        _gate = gate.Task;
        Task<Leaf> denied = ReadAsync(token: "revoked");
        Task<Leaf[]> allowed = Task.WhenAll(ReadAsync(), ReadAsync());
        gate.SetResult();
        Assert.Single((await allowed).Distinct());
        Assert.Equal(403, (await Assert.ThrowsAsync<ApiRefusedException>(() => denied)).Status);
        Assert.Equal(2, _requests);
    }

    [Fact]
    public async Task CVE_2026_105765_a_leaf_is_served_only_to_the_token_that_the_servers_allowed()
    {
        Leaf leaf = await ReadAsync(token: "first");

        Assert.Equal(403, (await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync(token: "revoked"))).Status);
        _signingStatus = 500;
        await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync(token: string.Empty));
        Assert.Same(leaf, await ReadAsync(token: "first"));
    }

    [Fact]
    public async Task A_token_whose_renewal_was_denied_loses_its_leaf()
    {
        Leaf first = await ReadAsync();
        _time.Advance(TimeSpan.FromHours(23));
        _signingStatus = 403;
        await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync());

        _signingStatus = 500;
        await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync());

        _signingStatus = 200;
        Assert.True((await ReadAsync()).Index > first.Index);
    }

    [Fact]
    public async Task Denied_readers_push_out_no_leaf()
    {
        Leaf leaf = await ReadAsync();
        foreach (char service in "abc")
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Assert.ThrowsAsync<ApiRefusedException>(() => ReadAsync(service.ToString(), token: "revoked"));
        }

        Assert.Same(leaf, await ReadAsync());
    }

    [Fact]
    public async Task The_rate_limit_delays_a_reader_and_does_not_fail_it()
    {
        _signingStatus = 429;
        Task<Leaf> reading = ReadAsync();
        await Eventually.TrueAsync(() => _time.NextDue < TimeSpan.FromSeconds(1), "the reader backs off");
        _signingStatus = 200;
        _time.Advance(TimeSpan.FromSeconds(1));
        await reading;
        Assert.Equal(2, _requests);
    }

    [Fact]
    public async Task A_rotation_renews_within_the_spread()
    {
        _random = 0.25;
        Leaf leaf = await ReadAsync();
        using var stop = new CancellationTokenSource();
        Task watching = _watch.RunAsync(stop.Token);
        Task<Leaf> blocked = ReadAsync(after: leaf);
        _status = _status with { Index = 2, RootsIndex = 2, Roots = [new CaRootRecord { Id = "second", Active = true }] };
        _rotations.Writer.TryWrite(true);
        await Eventually.TrueAsync(() => _time.NextDue?.TotalSeconds is > 7 and < 8, "the reader waits for a quarter of the spread");
        _time.Advance(TimeSpan.FromSeconds(8));
        Assert.Same(await blocked, await ReadAsync());
        Assert.Equal(2, _requests);
        await stop.EndAsync(watching);
    }

    [Fact]
    public async Task The_least_recently_read_leaf_makes_room()
    {
        foreach (char service in "abacab")
        {
            await ReadAsync(service.ToString());
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(4, _requests);
    }

    private async Task<Leaf> ReadAsync(string service = "web", string token = "", Leaf? after = null) =>
        (await _cache.GetAsync(service, token, after?.Index ?? 0, TimeSpan.FromMinutes(10), CancellationToken.None).InTimeAsync()).Leaf;

    private async ValueTask<ApiResponse> StatusAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Query["index"] != "0")
        {
            await _rotations.Reader.ReadAsync(cancellationToken);
        }

        return ApiResponse.Bytes(200, contentType: null, _status.Encode());
    }

    private async ValueTask<ApiResponse> SignAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _requests);
        await _gate.WaitAsync(cancellationToken);
        string service = Path.GetFileName(request.Path);
        PublicKey key = CertificateRequest.LoadSigningRequest(request.Body.ToArray(), HashAlgorithmName.SHA256).PublicKey;
        var wish =
            new CertificateWish(service, [], [], [], Days: 1) { Identity = new Uri("spiffe://id.consul/ns/default/dc/dc1/svc/" + service) };
        using X509Certificate2 leaf = _issuer.TryCertify(key, wish, _time.GetUtcNow(), out _)!;
        var body =
            new JsonObject { ["CertPEM"] = leaf.ExportCertificatePem(), ["Issuer"] = _status.VersionOf(service).Issuer, ["Index"] = 1 };
        return ApiResponse.Text(request.Token == "revoked" ? 403 : _signingStatus, body.ToJsonString());
    }
}
