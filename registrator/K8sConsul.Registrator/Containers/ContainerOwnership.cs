using System.Text.RegularExpressions;
using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Containers;

/// <summary>Marks in the metadata say which engine's containers a service belongs to: several hosts may share one agent.</summary>
/// <param name="host">Whose services are this program's.</param>
/// <param name="withOriginals">Also those without marks whose ID has the form that gliderlabs/registrator gives on this host.</param>
internal sealed partial class ContainerOwnership(ContainerHost host, bool withOriginals) : IOwnership
{
    private const string ManagedBy = "managed-by";
    private const string Manager = "consul-registrator";
    private const string Engine = "docker-engine";
    private const string ContainerId = "container-id";

    public static Dictionary<string, string> MarksOf(ContainerHost host, Container container) => new(StringComparer.Ordinal)
    {
        [ManagedBy] = Manager,
        [Engine] = host.EngineId,
        [ContainerId] = container.Id,
    };

    public static bool IsValidEngineId(string id) => MetaLimits.Takes(Engine, EngineIdentity.Explicit(id));

    public string? OwnerOf(AgentService service)
    {
        if (service.Meta?.GetValueOrDefault(ManagedBy) is { } manager)
        {
            return manager == Manager && service.Meta.GetValueOrDefault(Engine) == host.EngineId ? service.Meta.GetValueOrDefault(ContainerId) : null;
        }

        return withOriginals && OriginalId().Match(service.ID) is { Success: true } parts && parts.Groups["host"].Value == host.Name
            ? parts.Groups["container"].Value
            : null;
    }

    /// <summary>
    /// After gliderlabs/registrator was replaced, its services are in the agent without marks. But an image can set any <c>SERVICE_ID</c>,
    /// so such an ID takes over only a service that already leads to this container.
    /// </summary>
    public bool MayTakeOver(AgentService service, DesiredService claim) =>
        !BelongsToNeighbor(service, claim) && (claim.HasGeneratedId || LeadsTo(service, claim));

    /// <summary>An ID changes with the name of the host or of the container. A TCP and a UDP port can have the same name and number.</summary>
    public bool IsRenamed(AgentService service, DesiredService claim) =>
        service.Service == claim.Registration.Name && service.Port == claim.Registration.Port && IsUdp(service.ID) == IsUdp(claim.Registration.ID!);

    /// <summary>
    /// Podman runs beside Docker, and once for each user. Two engines of a host can thus generate the same ID, which stays with the first.
    /// Any other mark is not protected: it may be a random ID that release 2.3 got from Podman, or that of a Docker engine that is gone.
    /// </summary>
    private static bool BelongsToNeighbor(AgentService service, DesiredService claim) =>
        service.Meta?.GetValueOrDefault(Engine) is { } other
        && EngineIdentity.IsDerivedOrExplicit(other)
        && service.Meta.GetValueOrDefault(ContainerId) != claim.Owner;

    private static bool LeadsTo(AgentService service, DesiredService claim) =>
        service.Service == claim.Registration.Name
        && service.Address == claim.Registration.Address
        && service.Port == claim.Registration.Port;

    private static bool IsUdp(string id) => id.EndsWith(":udp", StringComparison.Ordinal);

    [GeneratedRegex("^(?<host>[^:]*):(?<container>[^:]+):[0-9]+(:udp)?$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex OriginalId();
}
