using K8sConsul.Contracts.Client;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>Follows the pods of other nodes while their agent restarts. Otherwise a pod that ends meanwhile would stay in DNS.</summary>
/// <param name="assignedNodes">Asks the local agent.</param>
/// <param name="follow">Keeps a node's services in the catalog current until it is cancelled.</param>
internal sealed partial class StandIn(
    Func<CancellationToken, Task<List<string>>> assignedNodes,
    Func<string, CancellationToken, Task> follow,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>Bounds memory and watches when most agents of a cluster restart at once.</summary>
    private const int NodesMax = 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>An agent is back in gossip before its registrator has listed the pods.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, (CancellationTokenSource End, Task Work)> _nodes = new(StringComparer.Ordinal);
    private string? _lastFailure;

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                List<string> assigned = await PollAsync(stop).ConfigureAwait(false);
                await EndAsync([.. _nodes.Keys.Where(node => _nodes[node].End.IsCancellationRequested)]).ConfigureAwait(false);
                foreach (string node in assigned.Take(NodesMax))
                {
                    BeginOrExtend(node);
                }

                await Task.Delay(PollInterval, time, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            await EndAsync([.. _nodes.Keys]).ConfigureAwait(false);
        }
    }

    private async Task<List<string>> PollAsync(CancellationToken stop)
    {
        try
        {
            List<string> assigned = await assignedNodes(stop).ConfigureAwait(false);
            _lastFailure = null;
            return assigned;
        }
        catch (ConsulException failure)
        {
            if (_lastFailure != failure.Message)
            {
                _lastFailure = failure.Message;
                LogPollFailed(failure.Message);
            }

            return [];
        }
    }

    private void BeginOrExtend(string node)
    {
        if (_nodes.TryGetValue(node, out (CancellationTokenSource End, Task Work) running))
        {
            running.End.CancelAfter(Overlap);
            return;
        }

        LogBegun(node);
        var end = new CancellationTokenSource(Overlap, time);
        _nodes.Add(node, (end, follow(node, end.Token)));
    }

    private async Task EndAsync(List<string> nodes)
    {
        foreach (string node in nodes)
        {
            _nodes.Remove(node, out (CancellationTokenSource End, Task Work) running);
            using CancellationTokenSource end = running.End;
            await end.CancelAsync().ConfigureAwait(false);
            await running.Work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.Work.Exception is { } failure)
            {
                LogFailed(node, failure);
            }

            LogEnded(node);
        }
    }

    [LoggerMessage(10, LogLevel.Information, "the agent of {Node} is restarting: following its pods")]
    private partial void LogBegun(string node);

    [LoggerMessage(11, LogLevel.Information, "no longer following the pods of {Node}")]
    private partial void LogEnded(string node);

    [LoggerMessage(12, LogLevel.Warning, "the Consul agent cannot be asked for restarting nodes: {Failure}")]
    private partial void LogPollFailed(string failure);

    [LoggerMessage(13, LogLevel.Error, "following the pods of {Node} failed")]
    private partial void LogFailed(string node, Exception failure);
}
