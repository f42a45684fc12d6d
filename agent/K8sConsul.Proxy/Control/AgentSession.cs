using System.Globalization;
using System.Net;
using System.Text;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>How the agent is reached, and with which token. Logs in when a watch needs a token and there is no fresh one.</summary>
internal sealed class AgentSession(ConsulClientOptions options, LoginOptions? login, ProxyRuntime runtime, IPAddress? agentIp = null) : IAsyncDisposable
{
    private const int BearerTokenBytesMax = 1024 * 1024;

    /// <summary>A new token may be unknown to a lagging server. This also bounds the rate at which tokens are created.</summary>
    private static readonly TimeSpan _tokenAgeMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _loginTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _logoutTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _leaderTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _waitMax = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _loggingIn = new(1);
    private readonly LongWork _disk = new();
    private readonly AgentAddressCache _addresses =
        new(static host => NameResolver.Shared.ResolveAsync(host, CancellationToken.None), runtime, agentIp);
    private volatile LoginToken? _token;

    public ProxyRuntime Runtime => runtime;

    /// <summary>Replaces the options for each new client.</summary>
    public Func<ConsulClientOptions>? Reread { get; init; }

    /// <summary>For blocking queries. Short enough that each returns, and takes a new token, before its own expires.</summary>
    public TimeSpan WaitTime => _token?.Lifetime / 5 is { } fifth && fifth < _waitMax ? fifth : _waitMax;

    /// <summary>Reads the files of the token and of TLS anew.</summary>
    /// <param name="token">Null for the configured one.</param>
    public ConsulClient Connect(string? token) =>
        ConsulClient.TryCreate(token is null ? ReadOptions() : ReadOptions() with { Token = token }, out string error)
            ?? throw new ConsulException(error);

    /// <returns>Null without a login.</returns>
    public async Task<string?> TokenAsync(CancellationToken cancellationToken)
    {
        if (login is null)
        {
            return null;
        }

        await _loggingIn.WaitAsync(cancellationToken);
        try
        {
            if (_token is not { IsLost: false } token || token.HasUsed(0.6))
            {
                LoginToken? old = _token;
                _token = await LoginAsync(login, cancellationToken);

                // A renewed token is left to expire, because other watches still use it.
                await LogoutAsync(old is { IsLost: true, Lifetime: null } ? old : null);
            }
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested && _token is { IsLost: false } kept
            && runtime.Time.GetElapsedTime(kept.IssuedTimestamp) < kept.Lifetime)
        {
            // The wall clock may only have been set forward. If the token has expired during a suspend, the agent says so.
            runtime.Logger.AgentCallFailed("login", failure.Message);
        }
        finally
        {
            _loggingIn.Release();
        }

        return _token.Secret;
    }

    public void ReportFailure(string? secret, Exception failure)
    {
        if (failure is ConsulException { Code: RefusalCode.TokenNotFound }
            && _token is { } token && token.Secret == secret && token.IsKnownEverywhere)
        {
            token.IsLost = true;
        }
    }

    /// <summary>Whether the agent refused the token, and not only because a lagging server does not know it yet.</summary>
    public bool IsRefused(string? secret, Exception failure) =>
        failure is ConsulException { Code: RefusalCode.TokenNotFound or RefusalCode.PermissionDenied }
        && (_token is not { } token || (token.Secret == secret && token.IsKnownEverywhere));

    /// <summary>Asks without a token. False also if the agent does not respond.</summary>
    public async Task<bool> HasLeaderAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var deadline = new Deadline(_leaderTimeout, runtime.Time, cancellationToken);
            using ConsulClient? client = ConsulClient.TryCreate(ReadOptions() with { Token = "", TokenFile = "" }, out _);
            return client is not null && (await client.SendAsync(StatusApi.Leader(), deadline.Token)).Value.Length > 0;
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>For cleaning up: one short attempt, whose failure is only logged.</summary>
    public Task TrySendAsync(string what, ConsulRequest<Nothing> request) => TrySendAsync(what, request, _token);

    /// <inheritdoc cref="TrySendAsync(string, ConsulRequest{Nothing})"/>
    public Task TryAsync(string what, Func<ConsulClient, CancellationToken, Task> calls) => TryAsync(what, calls, _token);

    public async ValueTask DisposeAsync()
    {
        await LogoutAsync(_token);
        _loggingIn.Dispose();
    }

    private static DateTimeOffset? ParseTime(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out DateTimeOffset time) ? time : null;

    private ConsulClientOptions ReadOptions()
    {
        ConsulClientOptions current = Reread?.Invoke() ?? options;
        current = current with { ConnectTimeout = TimeSpan.FromSeconds(3), ResolveHost = _addresses.ResolveAsync };
        return login is null ? current : current with { Token = "", TokenFile = "" };
    }

    private async Task<LoginToken> LoginAsync(LoginOptions settings, CancellationToken cancellationToken)
    {
        // The kubelet replaces the file before its content expires.
        byte[] bearer = await _disk.QueueAsync(
            () => GoFile.TryReadAll(settings.BearerTokenFile, BearerTokenBytesMax, out string error) ?? throw new ConsulException(error),
            cancellationToken);
        var request =
            new AclLogin { AuthMethod = settings.Method, BearerToken = Encoding.UTF8.GetString(bearer).Trim(), Meta = settings.Meta };
        using var deadline = new Deadline(_loginTimeout, runtime.Time, cancellationToken);
        using ConsulClient client = Connect(token: null);
        AclToken token = (await client.SendAsync(AclApi.Login(request), deadline.Token)).Value;
        runtime.Logger.LoggedIn(settings.Method, token.AccessorID);

        // Both times are the server's, so a skewed local clock does not matter.
        TimeSpan? lifetime = ParseTime(token.ExpirationTime) - ParseTime(token.CreateTime);
        var issued = DueTime.After(TimeSpan.Zero, runtime.Time);
        return new LoginToken(token.SecretID ?? string.Empty, issued, lifetime > TimeSpan.Zero ? lifetime : null)
        {
            IssuedTimestamp = runtime.Time.GetTimestamp(),
        };
    }

    private Task LogoutAsync(LoginToken? token) => token is null ? Task.CompletedTask : TrySendAsync("logout", AclApi.Logout(), token);

    private Task TrySendAsync(string what, ConsulRequest<Nothing> request, LoginToken? token) =>
        TryAsync(what, (client, cancellationToken) => client.SendAsync(request, cancellationToken).AsTask(), token);

    private async Task TryAsync(string what, Func<ConsulClient, CancellationToken, Task> calls, LoginToken? token)
    {
        try
        {
            using var deadline = new Deadline(_logoutTimeout, runtime.Time, CancellationToken.None);
            using ConsulClient client = Connect(token?.Secret);
            await calls(client, deadline.Token);
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
        {
            runtime.Logger.AgentCallFailed(what, failure.Message);
        }
    }

    private sealed record LoginToken(string Secret, DueTime Issued, TimeSpan? Lifetime)
    {
        public required long IssuedTimestamp { get; init; }

        public bool IsLost { get; set; }

        public bool IsKnownEverywhere => Issued.Plus(_tokenAgeMin).HasPassed;

        /// <summary>Whether this share of its lifetime has passed. False for a token that does not expire.</summary>
        public bool HasUsed(double share) => Lifetime is { } lifetime && Issued.Plus(lifetime * share).HasPassed;
    }
}
