using K8sConsul.Agent.Configuration;
using K8sConsul.Kubernetes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>Turns the entries of <c>retry_join</c> into addresses, anew for each attempt: pods come and go.</summary>
internal sealed partial class JoinTargets(ILogger logger)
{
    /// <param name="cluster">Which of the pools is joined, for the log.</param>
    /// <returns>Plain entries as they are, and what the providers know. An entry that fails is logged and gives nothing.</returns>
    public async Task<IReadOnlyList<string>> FindAsync(string cluster, IReadOnlyList<string> entries, CancellationToken cancellationToken)
    {
        List<string> targets = [];
        foreach (string entry in entries)
        {
            if (ProviderArguments.AreIn(entry))
            {
                targets.AddRange(await DiscoverAsync(cluster, entry, cancellationToken).ConfigureAwait(false));
            }
            else
            {
                targets.Add(entry);
            }
        }

        return targets;
    }

    private async Task<IReadOnlyList<string>> DiscoverAsync(string cluster, string entry, CancellationToken cancellationToken)
    {
        if ((ProviderArguments.Parse(entry, out Dictionary<string, string> arguments) ?? KubernetesQuery.FindError(arguments)) is { } mistake)
        {
            LogCannotDiscover(cluster, entry, mistake);
            return [];
        }

        try
        {
            IReadOnlyList<string> found = await KubernetesQuery.Of(arguments).FindAsync(cancellationToken).ConfigureAwait(false);
            LogDiscovered(cluster, string.Join(' ', found));
            return found;
        }
        catch (KubernetesException failure)
        {
            LogCannotDiscover(cluster, entry, failure.Message);
            return [];
        }
    }

    [LoggerMessage(3040, LogLevel.Information, "Discovered servers: cluster={Cluster} servers={Servers}")]
    private partial void LogDiscovered(string cluster, string servers);

    [LoggerMessage(3041, LogLevel.Error, "Cannot discover address: cluster={Cluster} address={Entry} error=\"discover: {Error}\"")]
    private partial void LogCannotDiscover(string cluster, string entry, string error);
}
