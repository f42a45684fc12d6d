using K8sConsul.Raft;

namespace K8sConsul.Clustering.Identity;

/// <summary>What a server says about its Raft configuration when another one asks. Without any property set, its log is empty.</summary>
public sealed record PeerReport
{
    /// <summary>Of the servers in its configuration.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>Their node IDs. Releases before 2.2 give none.</summary>
    public IReadOnlyList<string> Ids { get; init; } = [];

    /// <summary>The first configuration, while it is the whole log: no leader was ever elected.</summary>
    public RaftConfiguration? Forming { get; init; }

    /// <summary>Its log is empty, and it will found a cluster alone unless it finds one.</summary>
    public bool IsLooking { get; init; }

    /// <summary>Its log is empty, and it has decided to found a cluster alone.</summary>
    public bool IsFounding { get; init; }

    /// <summary>The names of the live servers in its view of the pool, if its log is empty. Releases before 2.3 give none.</summary>
    public IReadOnlyList<string> KnownServers { get; init; } = [];

    /// <summary>The report of a server whose log has this configuration, and ends with the entry <paramref name="last"/>.</summary>
    public static PeerReport Of(RaftConfiguration configuration, EntryId last) => new()
    {
        Addresses = [.. configuration.Servers.Select(static server => server.Address)],
        Ids = [.. configuration.Servers.Select(static server => server.Id.ToString())],
        Forming = !configuration.IsEmpty && last == RaftBootstrap.Last ? configuration : null,
    };
}
