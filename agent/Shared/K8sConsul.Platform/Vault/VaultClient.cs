using System.Text.Json.Nodes;

namespace K8sConsul.Vault;

/// <summary>A client for Vault's HTTP API. Thread-safe. Paths are relative to <c>/v1/</c>.</summary>
/// <remarks>
/// Every failure is a <see cref="VaultException"/>. The client logs in at its first request, and again if its token has expired or was
/// revoked. <see cref="Outside.OutsideClient"/> repeats requests where that is safe, and follows the redirect of a standby.
/// </remarks>
public sealed class VaultClient : IDisposable
{
    private readonly VaultTransport _transport;
    private readonly TokenSource _token;

    /// <exception cref="VaultException">The address is invalid.</exception>
    public VaultClient(VaultOptions options, VaultCredentials credentials, TimeProvider time)
    {
        _transport = new VaultTransport(options, time);
        _token = new TokenSource(_transport, options, credentials, time);
    }

    public void Dispose() => _transport.Dispose();

    /// <summary>Renews the token, and replaces it before it reaches its maximum lifetime. It runs until it is cancelled.</summary>
    /// <param name="report">Called after each check. Failures are reported there, and retried with a backoff.</param>
    public Task KeepTokenAsync(Action<VaultTokenStatus> report, CancellationToken cancellationToken) =>
        _token.RunAsync(report, cancellationToken);

    /// <exception cref="VaultException">Also for the status 404.</exception>
    public async Task<VaultResponse> SendAsync(VaultRequest request, CancellationToken cancellationToken)
    {
        string token = await _token.GetAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await _transport.SendAsync(request, token, cancellationToken).ConfigureAwait(false);
        }
        catch (VaultException denied) when (denied.IsForbidden)
        {
            if (await _token.ReplaceDeniedAsync(token, cancellationToken).ConfigureAwait(false) is not { } replacement)
            {
                throw;
            }

            return await _transport.SendAsync(request, replacement, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>Null for the status 404, which Vault also gives for a deleted version of a secret.</returns>
    public async Task<VaultResponse?> FindAsync(VaultRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (VaultException missing) when (missing.StatusCode == 404)
        {
            return null;
        }
    }

    /// <returns>Null if nothing is at the path.</returns>
    public Task<VaultResponse?> ReadAsync(string path, CancellationToken cancellationToken) =>
        FindAsync(new VaultRequest(HttpMethod.Get, path), cancellationToken);

    public Task<VaultResponse> WriteAsync(string path, JsonObject body, CancellationToken cancellationToken) =>
        SendAsync(new VaultRequest(HttpMethod.Put, path) { Body = body }, cancellationToken);

    /// <returns>The names below the path, in Vault's order. Empty if there are none.</returns>
    public async Task<IReadOnlyList<string>> ListAsync(string path, CancellationToken cancellationToken)
    {
        var request = new VaultRequest(HttpMethod.Get, path) { Query = "list=true" };
        VaultResponse? response = await FindAsync(request, cancellationToken).ConfigureAwait(false);
        return response?.Data.Texts("keys") ?? [];
    }

    /// <returns>The new lease, without data. It is shorter than before when the lease nears its maximum.</returns>
    public Task<VaultResponse> RenewLeaseAsync(string leaseId, CancellationToken cancellationToken)
    {
        var body = new JsonObject { ["lease_id"] = leaseId };
        return SendAsync(new VaultRequest(HttpMethod.Put, "sys/leases/renew") { Body = body, IsRepeatable = true }, cancellationToken);
    }
}
