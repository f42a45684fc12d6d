using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using K8sConsul.Mesh.Rules;

namespace K8sConsul.Mesh;

public sealed partial record Intention
{
    /// <summary>Sources are immutable, so a hash lasts as long as its source. A field would be copied by <c>with</c>.</summary>
    private static readonly ConditionalWeakTable<IntentionSource, string> _hashes = [];

    /// <summary>The order of evaluation and of lists: highest precedence first, then by names.</summary>
    public static IComparer<Intention> ByPrecedence { get; } = Comparer<Intention>.Create(static (left, right) =>
        left.Precedence != right.Precedence ? right.Precedence.CompareTo(left.Precedence)
        : left.SourcePeer != right.SourcePeer ? string.CompareOrdinal(left.SourcePeer, right.SourcePeer)
        : left.SourceName != right.SourceName ? string.CompareOrdinal(left.SourceName, right.SourceName)
        : string.CompareOrdinal(left.DestinationName, right.DestinationName));

    /// <summary>False for an imported source that no caller here can be.</summary>
    internal bool HasLocalTenancy =>
        SourceNs is "" or MeshNames.Default or MeshNames.Wildcard
        && SourcePartition is "" or MeshNames.Default
        && SourceSamenessGroup.Length == 0;

    /// <summary>Consul's numbers. An exact destination outranks an exact source.</summary>
    public static int PrecedenceOf(string source, string destination) =>
        (destination == MeshNames.Wildcard ? 6 : 9) - (source == MeshNames.Wildcard ? 1 : 0);

    public static Intention Of(ServiceIntentionsEntry entry, IntentionSource source) =>
        Of(entry, source, source.LegacyId.Length > 0 ? _hashes.GetValue(source, HashOf) : string.Empty);

    /// <summary>For a caller that does not need the true <see cref="Hash"/>, which costs far more than all other fields.</summary>
    public static Intention Of(ServiceIntentionsEntry entry, IntentionSource source, string hash) => new()
    {
        Id = source.LegacyId,
        Description = source.Description,
        SourceNs = source.Namespace.Or(MeshNames.Default),
        SourceName = source.Name,
        SourcePartition = source.Partition,
        SourcePeer = source.Peer,
        SourceSamenessGroup = source.SamenessGroup,
        SourceType = source.Type,
        DestinationNs = MeshNames.Default,
        DestinationName = entry.Name,
        Action = source.Action,
        Permissions = source.Permissions,
        Jwt = entry.Jwt,
        Meta = source.LegacyId.Length > 0 ? source.LegacyMeta : entry.Meta,
        Precedence = PrecedenceOf(source.Name, entry.Name),
        CreatedAt = source.LegacyCreateTime,
        UpdatedAt = source.LegacyUpdateTime,
        Hash = hash,
        CreateIndex = entry.CreateIndex,
        ModifyIndex = entry.ModifyIndex,
    };

    /// <summary>The normalized source. Only an intention with an ID has metadata and times of its own.</summary>
    public IntentionSource ToSource()
    {
        var source = new IntentionSource
        {
            Name = SourceName,
            Peer = SourcePeer,
            Namespace = SourceNs,
            Partition = SourcePartition,
            SamenessGroup = SourceSamenessGroup,
            Action = Action,
            Permissions = Permissions,
            Type = SourceType,
            Description = Description,
        };
        if (Id.Length > 0)
        {
            source = source with { LegacyId = Id, LegacyMeta = Meta, LegacyCreateTime = CreatedAt, LegacyUpdateTime = UpdatedAt };
        }

        return IntentionRules.Normalize(source, DestinationName);
    }

    /// <summary>The errors of a request to the intentions API, or null. Validating the resulting entry checks the permissions.</summary>
    public string? Validate() => IntentionRules.Validate(this);

    /// <summary>A wildcard covers the services of one cluster: the local one, or the named peer.</summary>
    public bool MatchesSource(string service, string peer = "") =>
        HasLocalTenancy && SourcePeer == peer && (SourceName == MeshNames.Wildcard || SourceName == service);

    public bool MatchesDestination(string service) =>
        DestinationNs is "" or MeshNames.Default or MeshNames.Wildcard
        && (DestinationName == MeshNames.Wildcard || DestinationName == service);

    /// <summary>As in Consul's error messages and in the reason of <c>/v1/agent/connect/authorize</c>.</summary>
    public string Describe()
    {
        string source = $"{(SourcePeer.Length > 0 ? $"peer({SourcePeer})/" : "")}{SourceNs.Or(MeshNames.Default)}/{SourceName}";
        string details = $"{(Id.Length > 0 ? $"ID: {Id}, " : "")}Precedence: {Precedence}";
        string pair = $"{source} => {DestinationNs.Or(MeshNames.Default)}/{DestinationName}";
        return Permissions.Count > 0
            ? $"{pair} ({details}, Permissions: {Permissions.Count})"
            : $"{Action.ToUpperInvariant()} {pair} ({details})";
    }

    /// <summary>As Consul's CLI prints it: <c>web => db (allow)</c>.</summary>
    public override string ToString()
    {
        string effect = Permissions.Count switch
        {
            0 => Action,
            1 => "1 permission",
            var count => $"{count} permissions",
        };
        return $"{(SourcePeer.Length > 0 ? $"peer:{SourcePeer}/" : "")}{SourceName} => {DestinationName} ({effect})";
    }

    private static string HashOf(IntentionSource source) => Convert.ToBase64String(SHA256.HashData(MeshJson.Serialize(source)));
}
