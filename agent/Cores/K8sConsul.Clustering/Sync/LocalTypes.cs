using System.Collections.Immutable;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>Who registered a service or check. Only what the API registered is saved under the data directory.</summary>
public enum RegistrationSource
{
    Config,
    Api,
}

/// <summary>A random time from zero up to, not including, <paramref name="max"/>; spreads work of many agents or checks.</summary>
public delegate TimeSpan Stagger(TimeSpan max);

/// <summary>The node's own row of the catalog.</summary>
public sealed record NodeInfo
{
    public required string Id { get; init; }

    public required string Name { get; init; }

    public required string Address { get; init; }

    public ImmutableSortedDictionary<string, string> TaggedAddresses { get; init; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public ImmutableSortedDictionary<string, string> Meta { get; init; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public LocalityRecord? Locality { get; init; }

    public bool Equals(NodeInfo? other) =>
        other is not null
        && string.Equals(Id, other.Id, StringComparison.Ordinal)
        && string.Equals(Name, other.Name, StringComparison.Ordinal)
        && string.Equals(Address, other.Address, StringComparison.Ordinal)
        && TaggedAddresses.SequenceEqual(other.TaggedAddresses)
        && LocalityRecord.Same(Locality, other.Locality)
        && Meta.SequenceEqual(other.Meta);

    public override int GetHashCode() => HashCode.Combine(Id, Name, Address);
}

/// <summary>A service of this agent. Its checks are entries of their own.</summary>
public sealed record LocalService
{
    /// <summary>As the catalog shall have it.</summary>
    public required ServiceRecord Record { get; init; }

    public string Token { get; init; } = "";

    public required RegistrationSource Source { get; init; }

    /// <summary>The agent has found at the registration that the servers can store it, so a sync need not judge it again.</summary>
    public bool IsJudged { get; init; }

    /// <summary>It was registered as the <c>sidecar_service</c> of another service, and is removed with that one.</summary>
    public bool IsSidecar { get; init; }

    /// <summary>
    /// The tags as they were last registered. With <see cref="ServiceRecord.EnableTagOverride"/> the record has those of the
    /// catalog instead, which the same registration again does not replace.
    /// </summary>
    public IReadOnlyList<string> RegisteredTags { get; init; } = [];

    /// <summary>Other tags were registered than before: they go to the catalog, also with tag override.</summary>
    public bool TagsChanged { get; init; }

    /// <summary>The catalog is believed to hold the same.</summary>
    public bool InSync { get; init; }

    /// <summary>The last write was denied or refused. It counts as in sync until the next full sync, a change, or another token.</summary>
    public bool WasDenied { get; init; }

    /// <summary>Moves with each change, so that a finished sync marks only what it has sent.</summary>
    public long Revision { get; init; }

    /// <summary>What the catalog says about the tags is right.</summary>
    internal bool CatalogOwnsTags => Record.EnableTagOverride && !TagsChanged;

    public string Id => Record.Id;
}

/// <summary>Where the status of a check comes from. <see cref="KnownHealth"/> decides which may be written to the catalog.</summary>
public enum StatusOrigin
{
    /// <summary>The check has no result yet, and its initial status is in force.</summary>
    Initial,

    /// <summary>The check has no result yet, and the catalog may have one from before the restart. It has not been read for it.</summary>
    Unread,

    /// <summary>As <see cref="Unread"/>, but ACLs have hidden it from the agent token and from the check's own.</summary>
    Unreadable,

    /// <summary>The check has no result yet, and has the status that the catalog had before the restart.</summary>
    Catalog,

    /// <summary>A run, a report or the end of a TTL.</summary>
    Result,
}

/// <summary>A check of this agent, with its current status.</summary>
public sealed record LocalCheck
{
    /// <summary>As the catalog shall have it, and so without a definition.</summary>
    public required CheckRecord Record { get; init; }

    /// <summary>What runs it; null for maintenance mode.</summary>
    public CheckDefinitionRecord? Definition { get; init; }

    public string Token { get; init; } = "";

    public required RegistrationSource Source { get; init; }

    /// <inheritdoc cref="LocalService.IsJudged"/>
    public bool IsJudged { get; init; }

    public StatusOrigin Origin { get; init; }

    /// <summary>When the status became critical, on the monotonic clock of the state; null while it is not.</summary>
    public long? CriticalSince { get; init; }

    public bool InSync { get; init; }

    /// <summary>The last write was denied or refused. It counts as in sync until the next full sync, a change, or another token.</summary>
    public bool WasDenied { get; init; }

    /// <summary>The output has changed without the status and waits for its turn to be synced.</summary>
    public bool OutputDeferred { get; init; }

    public long Revision { get; init; }

    public string Id => Record.CheckId;

    /// <summary>Empty for a check of the node.</summary>
    public string ServiceId => Record.ServiceId;

    public string Status => Record.Status;

    /// <summary>The catalog may know its status better, and has not shown it.</summary>
    internal bool IsUnknown => Origin is StatusOrigin.Unread or StatusOrigin.Unreadable;
}
