using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Tests.Client;

/// <summary>Names that begin with "silent" get no response until the test allows it.</summary>
public sealed class NameResolverTests : IDisposable
{
    private static readonly IPAddress _address = IPAddress.Parse("192.0.2.1");

    private readonly ManualResetEventSlim _responding = new();
    private readonly ConcurrentQueue<(string Host, bool IsOnPool)> _lookups = new();

    public void Dispose() => _responding.Set();

    [Fact]
    public async Task An_address_with_leading_zeros_is_decimal_and_not_looked_up()
    {
        var resolver = new NameResolver(LookUp, threadsMax: 1);

        Assert.Equal([IPAddress.Parse("192.0.2.10")], await resolver.ResolveAsync("192.000.002.010", default));
        Assert.Empty(_lookups);
    }

    [Fact]
    public async Task Hundreds_of_silent_names_block_neither_the_pool_nor_another_name()
    {
        var resolver = new NameResolver(LookUp, threadsMax: 1024);
        Task<IPAddress[]>[] silent = [.. Enumerable.Range(0, 500).Select(i => resolver.ResolveAsync($"silent{i}.test", default))];

        Assert.Equal([_address], await resolver.ResolveAsync("other.test", default).InTimeAsync());
        Assert.DoesNotContain(silent, lookup => lookup.IsCompleted);

        _responding.Set();
        await Task.WhenAll(silent).InTimeAsync();
        Assert.DoesNotContain(_lookups, lookup => lookup.IsOnPool);
    }

    [Fact]
    public async Task Equal_lookups_share_one_that_outlasts_its_first_caller()
    {
        var resolver = new NameResolver(LookUp, threadsMax: 1);
        await AbandonAsync(resolver, "silent.test");
        Task<IPAddress[]> second = resolver.ResolveAsync("SILENT.test", default);

        _responding.Set();

        Assert.Equal([_address], await second.InTimeAsync());
        Assert.Single(_lookups);
    }

    [Fact]
    public async Task A_result_is_not_cached()
    {
        var resolver = new NameResolver(LookUp, threadsMax: 1);

        await resolver.ResolveAsync("shop.test", default).InTimeAsync();
        await resolver.ResolveAsync("shop.test", default).InTimeAsync();

        Assert.Equal(2, _lookups.Count);
    }

    [Fact]
    public async Task An_abandoned_lookup_keeps_its_thread_and_an_address_needs_none()
    {
        var resolver = new NameResolver(LookUp, threadsMax: 1);
        await AbandonAsync(resolver, "silent.test");
        await AbandonAsync(resolver, "waits.test");
        Assert.Equal([IPAddress.IPv6Loopback], await resolver.ResolveAsync("::1", default).InTimeAsync());

        _responding.Set();
        await resolver.ResolveAsync("later.test", default).InTimeAsync();

        Assert.Equal(["silent.test", "later.test"], _lookups.Select(lookup => lookup.Host));
    }

    [Theory]
    [InlineData("")]
    [InlineData("empty.test")]
    [InlineData("malformed.test")]
    [InlineData("unknown.test")]
    public async Task A_name_without_an_address_fails_as_a_socket_does_and_frees_its_thread(string host)
    {
        var resolver = new NameResolver(LookUp, threadsMax: 1);

        SocketException failure = await Assert.ThrowsAsync<SocketException>(() => resolver.ResolveAsync(host, default).InTimeAsync());

        Assert.Equal(SocketError.HostNotFound, failure.SocketErrorCode);
        Assert.Equal([_address], await resolver.ResolveAsync("other.test", default).InTimeAsync());
    }

    private static async Task AbandonAsync(NameResolver resolver, string host)
    {
        using var timeout = new CancellationTokenSource();
        Task resolving = resolver.ResolveAsync(host, timeout.Token);
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => resolving);
    }

    private IPAddress[] LookUp(string host)
    {
        _lookups.Enqueue((host, Thread.CurrentThread.IsThreadPoolThread));
        if (host.StartsWith("silent", StringComparison.OrdinalIgnoreCase))
        {
            _responding.Wait();
        }

        return host switch
        {
            "empty.test" => [],
            "malformed.test" => throw new ArgumentException("It is too long.", nameof(host)),
            "unknown.test" => throw new SocketException((int)SocketError.HostNotFound),
            _ => [_address],
        };
    }
}
