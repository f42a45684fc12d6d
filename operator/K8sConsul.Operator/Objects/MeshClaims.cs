using System.Text.Json;
using System.Text.Json.Serialization;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

/// <summary>The order in which the meshes have included each namespace. <see cref="MeshChoice"/> decides by it. Pure.</summary>
/// <remarks>A cluster's age cannot tell this order: an old cluster may get its mesh late, and a reapplied one is young.</remarks>
public sealed partial class MeshClaims
{
    /// <summary>How long a deleted cluster keeps its namespaces from later meshes.</summary>
    public const int HoldMinutes = 10;

    /// <summary>The default lifetime of a proxy's certificate. After it, no pod of the former mesh serves.</summary>
    private static readonly TimeSpan _memory = TimeSpan.FromHours(72);

    private readonly MeshClaim[] _all;

    private MeshClaims(MeshClaim[] all) => _all = all;

    public static MeshClaims None { get; } = new([]);

    public IReadOnlyList<MeshClaim> All => _all;

    /// <returns>Null if the text is absent or damaged.</returns>
    public static MeshClaims? Parse(string? json)
    {
        try
        {
            MeshClaim[]? all = json is null ? null : JsonSerializer.Deserialize(json, ClaimsJson.Default.MeshClaimArray);
            return all is null || Array.Exists(all, claim => claim is null) ? null : new MeshClaims(all);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string ToJson() => JsonSerializer.Serialize(_all, ClaimsJson.Default.MeshClaimArray);

    /// <param name="clusters">All readable clusters of this installation.</param>
    /// <returns>This instance if nothing changes.</returns>
    public MeshClaims Follow(IEnumerable<ConsulCluster> clusters, DateTimeOffset now)
    {
        Dictionary<string, ConsulCluster> present = clusters.Where(cluster => cluster.Metadata.DeletionTimestamp is null)
            .DistinctBy(MeshChoice.NameOf, StringComparer.Ordinal).ToDictionary(MeshChoice.NameOf, StringComparer.Ordinal);
        HashSet<(string Cluster, string Namespace)> listed = [];
        MeshClaim[] known =
        [
            .. _all.Select(claim => present.GetValueOrDefault(claim.Cluster) is { Spec.Mesh: { Enabled: true } mesh }
                ? Narrowed(claim, mesh, listed)
                : Ended(claim, isDeleted: !present.ContainsKey(claim.Cluster), now)).OfType<MeshClaim>(),
        ];
        List<MeshClaim> all = [.. known.Select(claim => Settled(claim, known)).OfType<MeshClaim>()];
        int rank = all.Select(claim => claim.Rank).DefaultIfEmpty().Max() + 1;
        foreach ((string name, ConsulCluster cluster) in present.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            if (cluster.Spec.Mesh is { Enabled: true } own && !all.Exists(claim => claim.Cluster == name && claim.Namespaces is null)
                && Narrowed(new MeshClaim(name, Namespaces: null, rank), own, listed) is { } added)
            {
                all.Add(added);
            }
        }

        var next = new MeshClaims([.. all]);
        return next.ToJson() == ToJson() ? this : next;
    }

    /// <param name="listed">What earlier claims list. It gets the namespaces of the result.</param>
    /// <returns>The part that the mesh includes, and that its earlier claims do not list. Null if that is empty.</returns>
    private static MeshClaim? Narrowed(MeshClaim claim, MeshSpec mesh, HashSet<(string Cluster, string Namespace)> listed)
    {
        IEnumerable<string>? names = claim.Namespaces ?? (IEnumerable<string>?)mesh.Namespaces;
        string[]? kept = names?.Where(name => mesh.Covers(name) && listed.Add((claim.Cluster, name))).ToArray();
        return kept is [] ? null : claim with { Namespaces = kept, EndedAt = null };
    }

    /// <summary>A deletion may be a mistake, or a step of a restore. Turning the mesh off hands its namespaces over at once.</summary>
    private static MeshClaim? Ended(MeshClaim claim, bool isDeleted, DateTimeOffset now)
    {
        DateTimeOffset since = claim.EndedAt ?? now;
        bool isHeld = isDeleted && !claim.HasLapsed && now - since < TimeSpan.FromMinutes(HoldMinutes);
        return now - since < _memory ? claim with { EndedAt = since, HasLapsed = !isHeld } : null;
    }

    /// <summary>The end of a claim matters only as long as a later mesh includes one of its namespaces.</summary>
    private static MeshClaim? Settled(MeshClaim claim, MeshClaim[] known)
    {
        if (claim is { EndedAt: null, HasLapsed: false }
            || Array.Exists(known, other => other.EndedAt is null && other.Rank >= claim.Rank && other.Overlaps(claim)))
        {
            return claim;
        }

        return claim.EndedAt is null ? claim with { HasLapsed = false } : null;
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(MeshClaim[]))]
    private sealed partial class ClaimsJson : JsonSerializerContext;
}
