using System.Text;
using K8sConsul.Api;
using K8sConsul.Server.Modules;

namespace K8sConsul.Server.Certificates;

/// <summary>A secondary datacenter's requests to the primary's CA. Each failure is an <see cref="ApiRefusedException"/>.</summary>
internal sealed class PrimaryCaClient(ServerContext server)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    public Task<CaStatus> GetStatusAsync(bool initialize, CancellationToken cancellationToken) =>
        CallAsync(stop => CaStatus.FetchAsync(server.SendToPrimary, server.Source, minIndex: 0, initialize, stop), cancellationToken);

    public Task WaitForChangeAsync(CaStatus known, CancellationToken cancellationToken) =>
        CaStatus.FetchAsync(server.SendToPrimary, server.Source, known.Index, initialize: false, cancellationToken);

    public async Task<string> SignIntermediateAsync(byte[] signingRequest, CancellationToken cancellationToken)
    {
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = CaRpc.IntermediatePath,
            Body = signingRequest,
            Token = server.Options.Acl.ReplicationToken(),
            Source = server.Source,
        };
        byte[] pem = await CallAsync(stop => CaRpc.SendAsync(server.SendToPrimary, request, stop), cancellationToken).ConfigureAwait(false);
        return Encoding.UTF8.GetString(pem);
    }

    private async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, server.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await call(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ApiRefusedException.Failed("request to the primary datacenter's CA timed out");
        }
        catch (ApiRefusedException refused)
        {
            // Always 500: a 403 concerns the replication token, not the caller's.
            string hint = refused.Status == 403 ? " (check acl.tokens.replication)" : string.Empty;
            throw ApiRefusedException.Failed($"request to the primary datacenter's CA failed{hint}: {refused.Message}");
        }
    }
}
