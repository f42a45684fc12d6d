using K8sConsul.Clustering.Replicas;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Replicas;

/// <summary>The duty of a quarantined leader to hand over.</summary>
/// <remarks>
/// It does not step down when no other server can lead. Followers whose logs are shorter need it to catch up, and a restore needs a leader.
/// </remarks>
internal sealed partial class QuarantineHandOver(
    RaftHost raft, IQuarantineCalls calls, TimeProvider time, ILogger<QuarantineHandOver> logger)
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Kept across terms: a successor with a slow disk may give way to this server, and must not get the lead back.</summary>
    private readonly Dictionary<ServerId, int> _lastTried = [];
    private int _transfers;

    /// <exception cref="ConsensusException">This server is stopping, or is overloaded.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        string? logged = null;
        while (true)
        {
            await raft.Quarantine.WaitAsync(isActive: true, cancellationToken).ConfigureAwait(false);
            string? problem = await TryAsync(cancellationToken).ConfigureAwait(false);
            if (problem is not null && raft.View.IsLeader && !string.Equals(problem, logged, StringComparison.Ordinal))
            {
                LogStillLeading(problem);
            }

            logged = problem;
            await Task.Delay(_retryInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>Why no other server has taken over, or null.</returns>
    private async Task<string?> TryAsync(CancellationToken cancellationToken)
    {
        ServerId successor = QuarantineRules.ChooseSuccessor(await calls.AskAsync(cancellationToken).ConfigureAwait(false), _lastTried);
        if (successor.IsNone)
        {
            return "no other voter responds that is not quarantined";
        }

        LogHandingOver(successor.ToString());
        _lastTried[successor] = ++_transfers;
        return await raft.TransferLeadershipAsync(successor, cancellationToken).ConfigureAwait(false);
    }

    [LoggerMessage(1379, LogLevel.Information, "transferring leadership, because this server is quarantined: to={Successor}")]
    private partial void LogHandingOver(string successor);

    [LoggerMessage(
        1380,
        LogLevel.Error,
        "this server is quarantined and cannot hand over its leadership, so all writes fail; run \"consul status\": error={Error}")]
    private partial void LogStillLeading(string error);
}
