using System.Collections.Immutable;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>
/// The catalog as anti-entropy needs it: one seam to the servers. Implementations answer refusals and failures of the
/// servers as a <see cref="CatalogAnswer"/>; only a cancelled <c>stop</c> throws.
/// </summary>
public interface ICatalogSync
{
    /// <summary>
    /// The node's row, services and checks (<c>Catalog.NodeServices</c> and <c>Health.NodeChecks</c>), stale by at most 2 s.
    /// </summary>
    ValueTask<RemoteRead> ReadAsync(string token, CancellationToken stop);

    /// <summary><c>Catalog.Register</c>: the node's row, with at most one service and any number of checks, all or nothing.</summary>
    ValueTask<CatalogAnswer> RegisterAsync(CatalogRegistration registration, CancellationToken stop);

    /// <summary><c>Catalog.Deregister</c> of one service or one check of this node.</summary>
    ValueTask<CatalogAnswer> DeregisterAsync(CatalogDeregistration deregistration, CancellationToken stop);
}

/// <summary>What became of a request to the catalog.</summary>
public enum CatalogOutcome
{
    Done,

    /// <summary><c>Permission denied</c>: the token may not. Retried with the next full sync only.</summary>
    PermissionDenied,

    /// <summary><c>ACL not found</c>: there is no such token. Retried with the next full sync only.</summary>
    AclNotFound,

    /// <summary><c>Unknown service</c>: nothing to deregister, which is as good as done.</summary>
    Unknown,

    /// <summary>Any other request would fail too: no leader, no servers, a broken connection, a rate limit.</summary>
    Failed,

    /// <summary>The servers work, but do not accept this request: it is invalid, or too large for a limit or for their memory.</summary>
    Refused,
}

/// <summary>The outcome of a request and the server's text, which is empty when done.</summary>
public readonly record struct CatalogAnswer(CatalogOutcome Outcome, string Error)
{
    public static readonly CatalogAnswer Done = new(CatalogOutcome.Done, "");

    /// <summary>The servers work, and another token may succeed.</summary>
    public bool IsDenied => Outcome is CatalogOutcome.PermissionDenied or CatalogOutcome.AclNotFound;
}

/// <summary>The outcome of reading, and the node unless it failed.</summary>
public readonly record struct RemoteRead(CatalogAnswer Answer, RemoteNode? Node);

/// <summary>The node as the catalog has it.</summary>
public sealed record RemoteNode
{
    /// <summary>Null when the catalog does not know the node.</summary>
    public NodeInfo? Info { get; init; }

    /// <summary>ACLs have left something out of the response.</summary>
    public bool IsFiltered { get; init; }

    /// <summary>The catalog stores only the fields of checks that Consul 1.8 has, so the others can never be in sync.</summary>
    public bool HasOldChecks { get; init; }

    /// <summary>By id.</summary>
    public ImmutableSortedDictionary<string, ServiceRecord> Services { get; init; } =
        ImmutableSortedDictionary.Create<string, ServiceRecord>(StringComparer.Ordinal);

    /// <summary>By id; without definitions, which agents do not register.</summary>
    public ImmutableSortedDictionary<string, CheckRecord> Checks { get; init; } = ImmutableSortedDictionary.Create<string, CheckRecord>(StringComparer.Ordinal);
}

/// <summary>What to write into the catalog in one transaction.</summary>
public sealed record CatalogRegistration
{
    public required NodeInfo Node { get; init; }

    /// <summary>The node's row is known to be right and need not be written.</summary>
    public required bool SkipNodeUpdate { get; init; }

    public ServiceRecord? Service { get; init; }

    public ImmutableArray<CheckRecord> Checks { get; init; } = [];

    public required string Token { get; init; }

    /// <summary>Whether the service and each check are <see cref="LocalService.IsJudged"/>. Together they may still be too large.</summary>
    public bool IsJudged { get; init; }

    public RegisterRequest ToRequest(string datacenter) => new()
    {
        Datacenter = datacenter,
        Id = Node.Id,
        Node = Node.Name,
        Address = Node.Address,
        TaggedAddresses = StringMap.Of(Node.TaggedAddresses),
        NodeMeta = StringMap.Of(Node.Meta),
        Locality = Node.Locality,
        SkipNodeUpdate = SkipNodeUpdate,
        Service = Service,
        Checks = Checks,
    };
}

/// <summary>Exactly one of the two ids is not empty.</summary>
public sealed record CatalogDeregistration(string NodeName, string ServiceId, string CheckId, string Token);

/// <summary>The agent's tokens; each may be empty. Asked for each request, because they can be changed while running.</summary>
public interface ISyncTokens
{
    /// <summary><c>acl.tokens.agent</c>.</summary>
    string Agent { get; }

    /// <summary><c>acl.tokens.default</c>.</summary>
    string Default { get; }

    /// <summary><c>acl.tokens.config_file_service_registration</c>.</summary>
    string ConfigFileRegistration { get; }
}
