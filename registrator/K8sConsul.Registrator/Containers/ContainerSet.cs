using System.Collections.Immutable;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Containers;

/// <summary>Makes what is wanted of all containers of an engine.</summary>
internal static class ContainerSet
{
    /// <summary>Exit codes from here on say that a signal ended the container, as <c>docker stop</c> does.</summary>
    private const int SignalExitCode = 128;

    public static DesiredState Desired(ImmutableSortedDictionary<string, Container> containers, ContainerServices services, ContainerOptions options, IOwnership ownership)
    {
        List<DesiredService> wanted = [];
        HashSet<string> kept = new(StringComparer.Ordinal);
        foreach (Container container in containers.Values)
        {
            if (container.Status == ContainerStatus.Running)
            {
                Container? networkOwner = container.NetworkOwner is { } owner ? containers.GetValueOrDefault(owner) : null;
                wanted.AddRange(services.Of(container, networkOwner).Select(service => new DesiredService(container.Id, service)
                {
                    HasGeneratedId = service.ID!.StartsWith(services.IdPrefixOf(container), StringComparison.Ordinal),
                }));
            }
            else if (options.KeepFailed && container.ExitCode is not 0 && (container.ExitCode & SignalExitCode) == 0)
            {
                kept.Add(container.Id);
            }
        }

        return new DesiredState { Ownership = ownership, Services = wanted, KeptOwners = kept };
    }
}
