using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Tests.Authorization;

/// <summary>The clock stands still unless a token is to expire, so a request ends only because of the change itself.</summary>
public sealed class RevocationTests
{
    private static readonly Permission ReadsKey = Permission.To(AclAccess.Read, AclResource.Key, static _ => "k");
    private static readonly PolicyRecord Policy = new() { Id = "p", Name = "p", Rules = """key "k" { policy = "read" }""" };
    private static readonly RoleRecord Role = new() { Id = "r", Name = "r", Policies = [new("p", "p")] };
    private static readonly TokenRecord Token = new() { AccessorId = "t", SecretId = "s", Roles = [new("r", "r")] };

    private readonly ManualTime _time = new();
    private readonly StoreLog _log = new();
    private readonly TaskCompletionSource _dataChanged = new();
    private readonly TokenAuthorizers _tokens;

    public RevocationTests()
    {
        _tokens = new TokenAuthorizers(new AclOptions { IsEnabled = true, AllowsByDefault = false }, _log.Store, "dc1", _time);
        Set(Policy);
        Set(Role);
        Set(Token with { ExpirationTime = _time.GetUtcNow().AddMinutes(1) });
    }

    public static TheoryData<string> Causes => ["token deleted", "token changed", "role", "policy", "expiry", "restore"];

    [Theory]
    [MemberData(nameof(Causes))]
    public async Task A_blocking_query_is_refused_when_its_token_loses_the_permission(string cause)
    {
        Task<ApiResponse> waiting = RunAsync(ReadsKey, "index=1", BlockAsync);
        Assert.False(waiting.IsCompleted);
        Revoke(cause);
        Assert.Equal(403, (await Assert.ThrowsAsync<ApiRefusedException>(() => waiting)).Status);
    }

    [Theory]
    [MemberData(nameof(Causes))]
    public async Task A_stream_ends_when_its_token_loses_the_permission(string cause)
    {
        using ApiResponse response = await RunAsync(
            ReadsKey, "", (_, _) => new(new ApiResponse { Stream = (_, stop) => _dataChanged.Task.WaitAsync(stop) }));
        Task streaming = response.Stream!(Stream.Null, default);
        Assert.False(streaming.IsCompleted);
        Revoke(cause);
        await streaming.InTimeAsync();
    }

    [Fact]
    public async Task A_result_that_was_read_after_the_revocation_is_withheld() => await Assert.ThrowsAsync<ApiRefusedException>(
        () => RunAsync(ReadsKey, "index=1", (_, _) =>
        {
            Revoke("token deleted");
            return new(ApiResponse.Text(200, "later data"));
        }));

    [Fact]
    public async Task A_filtered_list_returns_with_what_the_token_sees_now()
    {
        Task<ApiResponse> waiting = RunAsync(Permission.Filtered(AclResource.Key), "index=1", BlockAsync);
        Revoke("policy");
        using ApiResponse response = await waiting;
        Assert.Equal("blocked=False visible=False", Encoding.UTF8.GetString(response.Body.Span));
    }

    [Fact]
    public async Task Changes_that_leave_the_rules_alone_do_not_end_a_wait()
    {
        Task<ApiResponse> waiting = RunAsync(ReadsKey, "index=1", BlockAsync);
        Set(Policy with { Description = "edited" });
        Set(Token with { ExpirationTime = _time.GetUtcNow().AddYears(100) });
        _dataChanged.SetResult();
        using ApiResponse response = await waiting;
        Assert.Equal("blocked=True visible=True", Encoding.UTF8.GetString(response.Body.Span));
    }

    private async ValueTask<ApiResponse> BlockAsync(ApiRequest request, CancellationToken stop)
    {
        await (request.MayBlock ? _dataChanged.Task.WaitAsync(stop) : Task.CompletedTask);
        return ApiResponse.Text(200, $"blocked={request.MayBlock} visible={request.Authorizer.May(AclAccess.Read, AclResource.Key, "k")}");
    }

    private Task<ApiResponse> RunAsync(Permission permission, string query, ApiHandler handler)
    {
        var request = new ApiRequest
        {
            Method = "GET",
            Path = "/",
            Query = ApiQuery.Parse(query)!,
            Source = new("n", "dc1", ""),
            Token = "s",
            Authorizer = _tokens.Find("s")!,
        };
        return RevocationGuard.RunAsync(new("GET", ApiScope.Agent, permission, handler), request, _tokens, default).InTimeAsync();
    }

    private void Revoke(string cause)
    {
        Action revoke = cause switch
        {
            "token deleted" => () => _log.Apply(new AclDeleteCommand(CommandType.AclTokenDelete, ["t"])),
            "token changed" => () => Set(Token with { Roles = [] }),
            "role" => () => Set(Role with { Policies = [] }),
            "policy" => () => Set(Policy with { Datacenters = ["dc2"] }),
            "expiry" => () => _time.Advance(TimeSpan.FromMinutes(1)),
            _ => () => _log.Replace(new StateStore().Current),
        };
        revoke();
    }

    private void Set(AclRecord record) => _log.Apply(new AclSetCommand(record));
}
