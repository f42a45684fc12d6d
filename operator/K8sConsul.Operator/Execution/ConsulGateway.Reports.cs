using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Operator.Planning;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Execution;

/// <summary>Reads the endpoints that only K8sConsul's servers have.</summary>
public sealed partial class ConsulGateway
{
    private const int ReportBytesMax = 16 * 1024 * 1024;

    /// <summary>No plan depends on these, so a failure only leaves them out of the status.</summary>
    public async Task<IReadOnlyList<ServerCapacity>> CapacitiesAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadReportAsync(address, CapacityReport.Path, CapacityReport.Parse, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            LogNoCapacities(address, failure.Message);
            return [];
        }
    }

    public async Task<ObservedMigration?> MigrationAsync(IEnumerable<string> addresses, CancellationToken cancellationToken)
    {
        foreach (string address in addresses)
        {
            if (!await KnowsLeaderAsync(address, cancellationToken).ConfigureAwait(false))
            {
                continue;
            }

            try
            {
                return await ReadReportAsync(address, MigrationResponse.Path, MigrationResponse.Parse, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (ConsulException failure)
            {
                return new ObservedMigration(MigrationPhase.Unknown) { SourceError = failure.Message };
            }
        }

        return null;
    }

    private async Task<bool> KnowsLeaderAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            return (await SendAsync(address, StatusApi.Leader(), cancellationToken).ConfigureAwait(false)).Length > 0;
        }
        catch (ConsulException)
        {
            // The status reports a server that does not respond.
            return false;
        }
    }

    /// <exception cref="ConsulException">The request failed, or the response is not such a report.</exception>
    private async Task<T> ReadReportAsync<T>(string address, string path, Func<byte[], T> parse, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(RequestTimeout, time, cancellationToken);
        try
        {
            using ConsulStream response = await ClientOf(address).OpenAsync(RawApi.Get(path), limit.Token).ConfigureAwait(false);

            // One call of DeserializeAsync would compile asynchronous code for every JSON type of the native program.
            using var content = new StreamContent(response.Body);
            await content.LoadIntoBufferAsync(ReportBytesMax, limit.Token).ConfigureAwait(false);
            return parse(await content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException late) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulException($"Consul did not respond within {RequestTimeout.TotalSeconds:0} s", late);
        }
        catch (Exception failure) when (failure is IOException or JsonException or HttpRequestException)
        {
            throw new ConsulException(failure.GetBaseException().Message, failure);
        }
    }

    [LoggerMessage(112, LogLevel.Debug, "the server at {Address} does not report memory and disks: {Reason}")]
    private partial void LogNoCapacities(string address, string reason);
}
