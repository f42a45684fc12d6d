using K8sConsul.Contracts.Client;
using K8sConsul.TemplateRunner.Dependencies;

namespace K8sConsul.TemplateRunner.Watching;

/// <summary>Consul's API for almost everything, over one client; files from the disk.</summary>
/// <param name="client">The agent.</param>
/// <param name="turns">Who may ask, and how long a blocking query waits.</param>
/// <param name="useCache">Services are asked for by way of the agent's cache.</param>
/// <param name="time">The clock.</param>
internal sealed class DependencySource(ConsulClient client, QueryTurns turns, bool useCache, TimeProvider time) : IDependencySource
{
    private readonly PatientClient _client = new(client, time);

    /// <summary>Null without Vault. The template functions then create no dependency on it.</summary>
    public IDependencySource? Vault { get; init; }

    public IDependencyFetcher Open(Dependency dependency)
    {
        return dependency.Kind switch
        {
            _ when dependency.IsVault => (Vault ?? throw new InvalidOperationException("Vault is not configured")).Open(dependency),
            DependencyKind.File => new FileFetcher(dependency.Name, time),
            DependencyKind.CatalogDatacenters => new DatacentersFetcher(_client, ignoreUnreachable: dependency.Filters.Count > 0, time),
            _ => new ConsulFetcher(_client, dependency, turns, useCache, time),
        };
    }
}
