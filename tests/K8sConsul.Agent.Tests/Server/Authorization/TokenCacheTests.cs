using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Authorization;

namespace K8sConsul.Server.Tests.Authorization;

public sealed class TokenCacheTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);
    private static readonly RuleSet Policy = new([AclRule.All(AclResource.Key, AclAccess.Read)]);

    private readonly ManualTime _time = new();
    private Func<string, ApiResponse> _respond = static _ => Response(new("t", [Policy], ExpiresIn: null));
    private Task _latency = Task.CompletedTask;
    private int _requests;

    [Fact]
    public async Task A_revocation_ends_a_wait_when_the_TTL_is_over()
    {
        AclCache cache = Cache();
        Task changed = cache.WaitForChangeAsync("s", await cache.ResolveAsync("s", default), default);
        _respond = static _ => ApiResponse.EmptyWithStatus(403);
        _time.Advance(Ttl / 2);
        Assert.NotNull(await cache.ResolveAsync("s", default));
        Assert.False(changed.IsCompleted);
        _time.Advance(Ttl / 2);
        await changed.InTimeAsync();
        Assert.Null(await cache.ResolveAsync("s", default));
    }

    [Theory]
    [InlineData("extend-cache")]
    [InlineData("async-cache")]
    public async Task An_outage_extends_a_token_only_until_it_expires(string downPolicy)
    {
        AclCache cache = Cache(downPolicy);
        _respond = static _ => Response(new("t", [Policy], Ttl * 2));
        Authorizer? authorizer = await cache.ResolveAsync("s", default);
        _respond = static _ => ApiResponse.EmptyWithStatus(500);
        _time.Advance(Ttl);
        Assert.Same(authorizer, await cache.ResolveAsync("s", default));
        _time.Advance(Ttl);
        await Assert.ThrowsAsync<ApiRefusedException>(async () => await cache.ResolveAsync("s", default));
    }

    [Fact]
    public async Task A_token_expires_while_the_machine_is_suspended()
    {
        AclCache cache = Cache("extend-cache");
        _respond = static _ => Response(new("t", [Policy], TimeSpan.FromHours(1)));
        Assert.NotNull(await cache.ResolveAsync("s", default));
        _respond = static _ => ApiResponse.EmptyWithStatus(500);
        _time.Suspend(TimeSpan.FromHours(1));
        await Assert.ThrowsAsync<ApiRefusedException>(async () => await cache.ResolveAsync("s", default));
    }

    [Fact]
    public async Task Unused_tokens_are_kept_for_an_outage_unless_they_were_deleted()
    {
        AclCache cache = Cache("extend-cache");
        for (int i = 0; i < AclCache.UncheckedMax + 2; i++)
        {
            await cache.ResolveAsync($"s{i}", default);
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        _respond = static secret => secret is "s1" ? ApiResponse.EmptyWithStatus(403) : Response(new("t", [Policy], ExpiresIn: null));
        _requests = 0;
        foreach (string secret in (string[])["new", "newer"])
        {
            _time.Advance(TimeSpan.FromMinutes(16));
            await cache.ResolveAsync(secret, default);
            await cache.Sweeping.InTimeAsync();
            cache.Forget(secret);
        }

        Assert.Equal(4, _requests);
        _respond = static _ => ApiResponse.EmptyWithStatus(500);
        Assert.NotNull(await cache.ResolveAsync("s0", default));
        await Assert.ThrowsAsync<ApiRefusedException>(async () => await cache.ResolveAsync("s1", default));
    }

    [Fact]
    public async Task An_outage_does_not_extend_a_token_that_was_cleared()
    {
        AclCache cache = Cache("extend-cache");
        Assert.NotNull(await cache.ResolveAsync("s", default));
        _respond = static _ => ApiResponse.EmptyWithStatus(500);
        cache.Clear();
        await Assert.ThrowsAsync<ApiRefusedException>(async () => await cache.ResolveAsync("s", default));
    }

    [Fact]
    public async Task A_rate_limit_is_not_an_outage()
    {
        _respond = static _ => ApiResponse.EmptyWithStatus(429);
        var refused = await Assert.ThrowsAsync<ApiRefusedException>(async () => await Cache("allow").ResolveAsync("s", default));
        Assert.Equal(429, refused.Status);
    }

    [Fact]
    public async Task Concurrent_requests_share_one_lookup()
    {
        AclCache cache = Cache();
        var responded = new TaskCompletionSource();
        _latency = responded.Task;
        Task<Authorizer?[]> all = Task.WhenAll(Enumerable.Range(0, 10).Select(_ => cache.ResolveAsync("s", default).AsTask()));
        responded.SetResult();
        Assert.NotNull(Assert.Single((await all).Distinct()));
        Assert.Equal(1, _requests);
    }

    [Fact]
    public async Task Tokens_share_policies_and_a_refresh_keeps_the_instance()
    {
        AclCache cache = Cache();
        _respond = static secret => Response(new(secret, [Policy, new RuleSet(Identities.Service(secret))], ExpiresIn: null));
        Authorizer first = (await cache.ResolveAsync("first", default))!;
        for (int i = 0; i < 50; i++)
        {
            Assert.Same(first.RuleSets[0], (await cache.ResolveAsync($"s{i}", default))!.RuleSets[0]);
        }

        _time.Advance(Ttl);
        Assert.Same(first, await cache.ResolveAsync("first", default));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(413)]
    [InlineData(503)]
    public async Task A_server_that_refuses_a_lookup_is_no_reason_to_allow_everything(int status)
    {
        AclCache cache = Cache("allow");
        _respond = _ => ApiResponse.EmptyWithStatus(status);

        Assert.Equal(status, (await Assert.ThrowsAsync<ApiRefusedException>(async () => await cache.ResolveAsync("s", default))).Status);
    }

    [Theory]
    [InlineData("allow")]
    [InlineData("deny")]
    [InlineData("extend-cache")]
    [InlineData("async-cache")]
    public async Task A_token_with_unreadable_rules_is_refused_under_every_down_policy(string downPolicy)
    {
        AclCache cache = Cache(downPolicy);
        await cache.ResolveAsync("s", default);
        _respond = static _ => ApiResponse.Refusal(500, "policy \"p\": cannot be parsed", RefusalCode.UnreadableRules);
        _time.Advance(Ttl);

        // With async-cache, this request only starts the lookup.
        _ = await Record.ExceptionAsync(async () => await cache.ResolveAsync("s", default));

        var refused = await Assert.ThrowsAsync<ApiRefusedException>(async () => await cache.ResolveAsync("s", default));
        Assert.Equal(RefusalCode.UnreadableRules, refused.Code);
    }

    [Fact]
    public async Task Unknown_secrets_do_not_evict_tokens()
    {
        AclCache cache = Cache();
        await cache.ResolveAsync("s", default);
        _respond = static _ => ApiResponse.EmptyWithStatus(403);
        for (int i = 0; i <= AclCache.EntriesMax; i++)
        {
            await cache.ResolveAsync($"unknown{i}", default);
        }

        Assert.NotNull(await cache.ResolveAsync("s", default));
    }

    [Fact]
    public void The_wire_format_suits_agents_of_both_releases()
    {
        AclRule[] rules = [.. Policy.Rules, AclRule.All(AclResource.Peering, AclAccess.Deny)];
        using ApiResponse response = Response(new("t", [new RuleSet(rules)], ExpiresIn: null));
        GoJsonValue body = GoJsonParser.Parse(response.Body.Span);

        Assert.Equal("4", Assert.Single(body["Rules"].Items).Items[0].Text);
        Assert.Equal(rules, ResolvedToken.Read(body).RuleSets.SelectMany(set => set.Rules));
        Assert.Equal([Policy], ResolvedToken.Read(GoJsonParser.Parse("""{"AccessorID":"t","Rules":[[4,true,"",1]]}"""u8)).RuleSets);
    }

    private static ApiResponse Response(ResolvedToken token) =>
        ApiResponse.Json(new ApiRequest { Method = "GET", Path = "/", Source = new("n", "dc1", "") }, token.Write);

    private AclCache Cache(string downPolicy = "extend-cache") => new(
        async (secret, _) =>
        {
            _requests++;
            await _latency;
            return _respond(secret);
        },
        new AclOptions { IsEnabled = true, AllowsByDefault = false, TokenTtl = Ttl, DownPolicy = downPolicy },
        _time);
}
