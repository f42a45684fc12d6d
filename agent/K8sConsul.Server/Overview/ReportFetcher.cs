using Grpc.Core;
using K8sConsul.Go;
using K8sConsul.Grpc;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Overview;

/// <summary>Asks the servers of the datacenter for their reports, all at once.</summary>
public sealed class ReportFetcher(ServerReporter own, ServerId self, RpcPool pool, TimeProvider time)
{
    /// <returns>By node ID, the reports of the servers that responded in time, and the errors of the others.</returns>
    public async Task<(Dictionary<string, ServerReport> Reports, Dictionary<string, string> Errors)> FetchAsync(
        IEnumerable<ServerParts> servers, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Dictionary<string, Task<(ServerReport? Report, string Error)>> calls = servers
            .Where(server => server.Status == MemberStatus.Alive && server.Id.Length > 0)
            .DistinctBy(server => server.Id, StringComparer.Ordinal)
            .ToDictionary(server => server.Id, server => AskAsync(server, timeout, cancellationToken), StringComparer.Ordinal);
        await Task.WhenAll(calls.Values).ConfigureAwait(false);
        var reports = new Dictionary<string, ServerReport>(StringComparer.Ordinal);
        var errors = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach ((string id, Task<(ServerReport?, string)> call) in calls)
        {
            (ServerReport? report, string error) = await call.ConfigureAwait(false);
            if (report is null)
            {
                errors[id] = error;
            }
            else
            {
                reports[id] = report;
            }
        }

        return (reports, errors);
    }

    private async Task<(ServerReport? Report, string Error)> AskAsync(
        ServerParts server, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            ServerReport report = server.Id == self.Value
                ? await own.ReportAsync().WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false)
                : ServerReport.FromWire(await pool.CallAsync(
                    server.RpcAddress.ToString(),
                    static (client, token) => client.ReportAsync(new ReportRequest(), cancellationToken: token),
                    timeout,
                    cancellationToken).ConfigureAwait(false));
            return (report, string.Empty);
        }
        catch (Exception failure) when (failure is TimeoutException or RpcException { StatusCode: StatusCode.DeadlineExceeded })
        {
            return (null, $"no response within {GoDuration.Format(timeout)}");
        }
        catch (RpcException failure)
        {
            return (null, PeerFailure.Describe(failure, server.RpcAddress.ToString()));
        }
        catch (ConsensusException failure)
        {
            return (null, failure.Message);
        }
    }
}
