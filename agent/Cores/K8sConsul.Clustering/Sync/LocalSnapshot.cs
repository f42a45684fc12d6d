using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Clustering.Sync;

/// <summary>The agent's services and checks at one moment. Never changes; readers keep it as long as they like.</summary>
public sealed record LocalSnapshot
{
    // Before Empty, which is made with it.
    private static readonly ImmutableSortedSet<string> NoIds = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public static readonly LocalSnapshot Empty = new();

    /// <summary>By id, in byte order.</summary>
    public ImmutableSortedDictionary<string, LocalService> Services { get; init; } = ImmutableSortedDictionary.Create<string, LocalService>(StringComparer.Ordinal);

    /// <summary>By id, in byte order.</summary>
    public ImmutableSortedDictionary<string, LocalCheck> Checks { get; init; } = ImmutableSortedDictionary.Create<string, LocalCheck>(StringComparer.Ordinal);

    /// <summary>Gone here, and maybe still in the catalog.</summary>
    internal ImmutableSortedSet<string> DeletedServices { get; init; } = NoIds;

    /// <summary>Gone here, and maybe still in the catalog; the value is the service that the check belonged to, or empty.</summary>
    internal ImmutableSortedDictionary<string, string> DeletedChecks { get; init; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>For those of <see cref="DeletedServices"/> that this agent had.</summary>
    internal ImmutableDictionary<string, RegistrationOwner> DeletedServiceOwners { get; init; } =
        ImmutableDictionary.Create<string, RegistrationOwner>(StringComparer.Ordinal);

    /// <summary>For those of <see cref="DeletedChecks"/> that this agent had.</summary>
    internal ImmutableDictionary<string, RegistrationOwner> DeletedCheckOwners { get; init; } =
        ImmutableDictionary.Create<string, RegistrationOwner>(StringComparer.Ordinal);

    internal bool NodeInfoInSync { get; init; }

    /// <summary>Check ids by service id; those of the node are under the empty id. Exactly the ids of <see cref="Checks"/>.</summary>
    internal ImmutableDictionary<string, ImmutableSortedSet<string>> CheckIdsByService { get; init; } =
        ImmutableDictionary.Create<string, ImmutableSortedSet<string>>(StringComparer.Ordinal);

    /// <summary>Exactly the ids of those <see cref="Checks"/> that are <see cref="LocalCheck.IsUnknown"/>. Usually empty.</summary>
    internal ImmutableSortedSet<string> UnknownChecks { get; init; } = NoIds;

    /// <summary>The services whose last write has failed. It may yet commit, so no read of the catalog shows that they are in sync.</summary>
    internal ImmutableSortedSet<string> ServicesInDoubt { get; init; } = NoIds;

    /// <summary>Like <see cref="ServicesInDoubt"/>.</summary>
    internal ImmutableSortedSet<string> ChecksInDoubt { get; init; } = NoIds;

    /// <summary>Checks of one service, or of the node for the empty id, in order of their ids.</summary>
    public IEnumerable<LocalCheck> ChecksOf(string serviceId)
    {
        foreach (string id in CheckIdsByService.GetValueOrDefault(serviceId, NoIds))
        {
            yield return Checks[id];
        }
    }

    public bool TryGetService(string id, [NotNullWhen(true)] out LocalService? service) => Services.TryGetValue(id, out service);

    internal LocalSnapshot WithCheck(LocalCheck check)
    {
        ImmutableDictionary<string, ImmutableSortedSet<string>> index = CheckIdsByService;
        if (Checks.TryGetValue(check.Id, out LocalCheck? old) && !string.Equals(old.ServiceId, check.ServiceId, StringComparison.Ordinal))
        {
            index = Unindex(index, old);
        }

        ImmutableSortedSet<string> ids = index.GetValueOrDefault(check.ServiceId, NoIds);
        if (!ids.Contains(check.Id))
        {
            index = index.SetItem(check.ServiceId, ids.Add(check.Id));
        }

        return this with
        {
            Checks = Checks.SetItem(check.Id, check),
            CheckIdsByService = index,
            UnknownChecks = check.IsUnknown ? UnknownChecks.Add(check.Id) : UnknownChecks.Remove(check.Id),
            DeletedChecks = DeletedChecks.Remove(check.Id),
            DeletedCheckOwners = DeletedCheckOwners.Remove(check.Id),
        };
    }

    /// <summary>Takes the check out; it stays to be deregistered from the catalog.</summary>
    internal LocalSnapshot WithoutCheck(LocalCheck check, string? removalToken) => this with
    {
        Checks = Checks.Remove(check.Id),
        CheckIdsByService = Unindex(CheckIdsByService, check),
        UnknownChecks = UnknownChecks.Remove(check.Id),
        DeletedChecks = DeletedChecks.SetItem(check.Id, check.ServiceId),
        DeletedCheckOwners = DeletedCheckOwners.SetItem(
            check.Id, new RegistrationOwner(check.Token, check.Source) { RemovalToken = removalToken }),
    };

    internal LocalSnapshot WithService(LocalService service) => this with
    {
        Services = Services.SetItem(service.Id, service),
        DeletedServices = DeletedServices.Remove(service.Id),
        DeletedServiceOwners = DeletedServiceOwners.Remove(service.Id),
    };

    internal LocalSnapshot WithoutService(string id, string? removalToken) => this with
    {
        Services = Services.Remove(id),
        DeletedServices = DeletedServices.Add(id),
        DeletedServiceOwners = DeletedServiceOwners.SetItem(
            id, new RegistrationOwner(Services[id].Token, Services[id].Source) { RemovalToken = removalToken }),
    };

    private static ImmutableDictionary<string, ImmutableSortedSet<string>> Unindex(ImmutableDictionary<string, ImmutableSortedSet<string>> index, LocalCheck check)
    {
        ImmutableSortedSet<string> rest = index[check.ServiceId].Remove(check.Id);
        return rest.IsEmpty ? index.Remove(check.ServiceId) : index.SetItem(check.ServiceId, rest);
    }
}
