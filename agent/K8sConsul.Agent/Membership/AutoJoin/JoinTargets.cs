using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership.AutoJoin.Aws;
using K8sConsul.Kubernetes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>Turns the entries of <c>retry_join</c> into addresses, anew for each attempt: pods and machines come and go.</summary>
/// <remarks>An entry can start a program, so only the agent's own configuration may supply one.</remarks>
internal sealed partial class JoinTargets(TimeProvider time, ILogger logger)
{
    private const int LoggedAddressesMax = 20;

    /// <param name="cluster">Which of the pools is joined, for the log.</param>
    /// <returns>Plain entries as they are, and what the others give. An entry that gives no address adds an error.</returns>
    public async Task<(IReadOnlyList<string> Addresses, IReadOnlyList<string> Errors)> FindAsync(
        string cluster, IReadOnlyList<string> entries, CancellationToken cancellationToken)
    {
        List<string> addresses = [];
        List<string> errors = [];
        foreach (string entry in entries)
        {
            if (JoinEntry.IsAddress(entry))
            {
                addresses.Add(entry);
                continue;
            }

            try
            {
                IReadOnlyList<string> found = await DiscoverAsync(entry, cancellationToken).ConfigureAwait(false);
                LogDiscovered(cluster, Abridged(found));
                addresses.AddRange(found);
                if (found.Count == 0)
                {
                    errors.Add($"{JoinEntry.Redacted(entry)} found no address");
                }
            }
            catch (Exception failure) when (failure is DiscoveryException or KubernetesException)
            {
                LogCannotDiscover(cluster, JoinEntry.Redacted(entry), failure.Message);
                errors.Add(failure.Message);
            }
        }

        return (addresses, errors);
    }

    private static string Abridged(IReadOnlyList<string> addresses)
    {
        string first = string.Join(' ', addresses.Take(LoggedAddressesMax));
        return addresses.Count > LoggedAddressesMax ? $"{first} and {addresses.Count - LoggedAddressesMax} more" : first;
    }

    private async Task<IReadOnlyList<string>> DiscoverAsync(string entry, CancellationToken cancellationToken)
    {
        // The configuration has refused these mistakes, but not in what a template gives.
        if (JoinEntry.FindError(entry) is { } refused)
        {
            throw new DiscoveryException(refused);
        }

        if (JoinEntry.CommandOf(entry) is { } command)
        {
            return await JoinCommand.RunAsync(command, time, cancellationToken).ConfigureAwait(false);
        }

        if (ProviderArguments.Parse(entry, out Dictionary<string, string> arguments) is { } malformed)
        {
            throw new DiscoveryException(malformed);
        }

        switch (arguments.GetValueOrDefault("provider"))
        {
            case AwsArguments.Provider:
                var query = new Ec2Query(new AwsArguments(arguments), AwsHost.OfThisMachine(time));
                return await query.FindAsync(cancellationToken).ConfigureAwait(false);
            case "k8s" when KubernetesQuery.FindError(arguments) is { } mistake:
                throw new DiscoveryException(mistake);
            case "k8s":
                return await KubernetesQuery.Of(arguments).FindAsync(time, cancellationToken).ConfigureAwait(false);
            default:
                throw new DiscoveryException("no provider");
        }
    }

    [LoggerMessage(3040, LogLevel.Information, "Discovered servers: cluster={Cluster} servers={Servers}")]
    private partial void LogDiscovered(string cluster, string servers);

    [LoggerMessage(3041, LogLevel.Error, "Cannot discover address: cluster={Cluster} address={Entry} error=\"discover: {Error}\"")]
    private partial void LogCannotDiscover(string cluster, string entry, string error);
}
