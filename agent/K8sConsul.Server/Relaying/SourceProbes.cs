using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Timing;

namespace K8sConsul.Server.Relaying;

/// <summary>Asks each address of the source about itself.</summary>
internal sealed class SourceProbes(SourceClient source, ApiSource self, TimeProvider time)
{
    private static readonly TimeSpan _leaderTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan _restoreTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(50);

    public Task<SourceStatus[]> FindLeadersAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(source.Addresses.Select(address => FindLeaderAsync(address.Url, cancellationToken)));

    /// <summary>Their restore returns when a majority has the snapshot. Any other server would answer stale reads with nothing.</summary>
    /// <exception cref="ApiRefusedException">500: an address does not respond, or does not catch up.</exception>
    public async Task WaitForRestoreAsync(string token, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_restoreTimeout, time, cancellationToken);
        foreach (Uri address in source.Addresses.Select(static address => address.Url))
        {
            try
            {
                while (await ReadIndexAsync(address, "stale", token, deadline.Token).ConfigureAwait(false) is not { } own
                    || own != await ReadIndexAsync(address, "consistent", token, deadline.Token).ConfigureAwait(false))
                {
                    await Task.Delay(_pollInterval, time, deadline.Token).ConfigureAwait(false);
                }
            }
            catch (Exception failure) when (IsOfSource(failure, cancellationToken))
            {
                throw ApiRefusedException.Failed($"{address.Authority} does not serve the copy: {Describe(failure)}");
            }
        }
    }

    /// <summary>Whether a call with a deadline has failed for another reason than its caller's cancellation.</summary>
    public static bool IsOfSource(Exception failure, CancellationToken cancellationToken) =>
        failure is IOException or GoJsonException or ApiRefusedException or OperationCanceledException
        && !cancellationToken.IsCancellationRequested;

    private static string Describe(Exception failure) => failure is OperationCanceledException ? "timeout" : failure.Message;

    private async Task<SourceStatus> FindLeaderAsync(Uri address, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_leaderTimeout, time, cancellationToken);
        var request = new ApiRequest { Method = "GET", Path = "/v1/status/leader", Source = self };
        var status = new SourceStatus(address.Authority, Leader: string.Empty, Error: string.Empty);
        try
        {
            using ApiResponse response = await source.SendToAsync(address, request, deadline.Token).ConfigureAwait(false);
            if (response.Status != 200)
            {
                return status with { Error = $"status {response.Status}: {Encoding.UTF8.GetString(response.Body.Span).Trim()}" };
            }

            status = status with { Leader = GoJsonParser.Parse(response.Body.Span).Text };
            await source.RequireIdentityAsync(address, deadline.Token).ConfigureAwait(false);
            return status.Leader.Length > 0 ? status : status with { Error = "it knows no leader" };
        }
        catch (Exception failure) when (IsOfSource(failure, cancellationToken))
        {
            return status with { Error = Describe(failure) };
        }
    }

    /// <returns>The index of the table of checks, from a response that is always small; null if the read is refused.</returns>
    private async Task<string?> ReadIndexAsync(Uri address, string mode, string token, CancellationToken cancellationToken)
    {
        ApiQuery query = ApiQuery.Of([new(mode, string.Empty)]);
        var request = new ApiRequest { Method = "GET", Path = "/v1/health/checks/consul", Query = query, Token = token, Source = self };
        using ApiResponse response = await source.SendToAsync(address, request, cancellationToken).ConfigureAwait(false);
        return response.Status == 200 ? response.Headers.FirstOrDefault(static header => header.Key == "X-Consul-Index").Value : null;
    }
}
