using System.Collections.Immutable;
using K8sConsul.Loops;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Containers;

/// <summary>Makes what is wanted of all containers of an engine.</summary>
internal static class ContainerSet
{
    /// <summary>Exit codes from here on say that a signal ended the container, as <c>docker stop</c> does.</summary>
    private const int SignalExitCode = 128;

    /// <param name="containers">By their IDs. Null for one that exists but has not been inspected: its services stay as they are.</param>
    /// <param name="guard">Reports a container whose services cannot be made. They also stay as they are.</param>
    public static DesiredState Desired(
        ImmutableSortedDictionary<string, Container?> containers, ContainerHost host, ContainerOptions options, ItemGuard guard)
    {
        var services = new ContainerServices(options, host);
        List<DesiredService> wanted = [];
        HashSet<string> kept = new(StringComparer.Ordinal);
        Dictionary<string, Func<string, ReportedCheck>> keptReports = new(StringComparer.Ordinal);
        foreach ((string id, Container? container) in containers)
        {
            if (container is null)
            {
                kept.Add(id);
            }
            else if (container.Status == ContainerStatus.Running)
            {
                Container? networkOwner = null;
                if (container.NetworkOwner is { } owner && containers.TryGetValue(owner, out networkOwner) && networkOwner is null)
                {
                    // Its address is not known.
                    kept.Add(id);
                    continue;
                }

                // The list is complete before it is added, so that a failure adds none of them.
                if (container.TagsError is not null
                    || !guard.Try(container.Name, () => wanted.AddRange(ServicesOf(container, networkOwner, services, options).ToList())))
                {
                    Keep(id, container);

                    // The name is the owner of what the original program has registered for it.
                    kept.Add(container.Name);
                }
            }
            else if (KeepsServices(container, options))
            {
                Keep(id, container);
            }
        }

        // The original program's services have only the name of their container, so each could belong to one that is not inspected.
        bool isPartial = containers.Values.Any(static container => container is null);
        return new DesiredState
        {
            Ownership = new ContainerOwnership(host, withOriginals: options.Cleanup && !isPartial),
            Services = wanted,
            KeptOwners = kept,
            KeptReports = keptReports,
            IsPartial = isPartial,
        };

        void Keep(string id, Container container)
        {
            kept.Add(id);
            if (options.Health)
            {
                keptReports.Add(id, serviceId => ContainerHealth.Of(container, serviceId));
            }
        }
    }

    private static IEnumerable<DesiredService> ServicesOf(
        Container container, Container? networkOwner, ContainerServices services, ContainerOptions options)
    {
        IEnumerable<DesiredService> plain = services.Of(container, networkOwner).Select(service => new DesiredService(container.Id, service)
        {
            HasGeneratedId = service.ID!.StartsWith(services.IdPrefixOf(container), StringComparison.Ordinal),
        });
        return options.Health ? plain.Select(service => ContainerHealth.AddTo(service, container)) : plain;
    }

    /// <summary>A container that does not run has no addresses or ports, so its services can only stay as the agent has them.</summary>
    private static bool KeepsServices(Container container, ContainerOptions options) =>
        (options.Health && container.Status == ContainerStatus.Restarting)
        || (options.KeepFailed && container.ExitCode is not 0 && (container.ExitCode & SignalExitCode) == 0);
}
