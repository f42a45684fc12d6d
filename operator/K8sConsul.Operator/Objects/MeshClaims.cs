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
    /// <param name="unreadable">The names of its other clusters. They may be running, so their claims stay as they are.</param>
    /// <returns>This instance if nothing changes.</returns>
    public MeshClaims Follow(IEnumerable<ConsulCluster> clusters, IReadOnlyCollection<string> unreadable, DateTimeOffset now)
    {
        Dictionary<string, ConsulCluster> present = clusters.Where(cluster => cluster.Metadata.DeletionTimestamp is null)
            .DistinctBy(MeshChoice.NameOf, StringComparer.Ordinal).ToDictionary(MeshChoice.NameOf, StringComparer.Ordinal);
        HashSet<(string Cluster, string Namespace)> listed = [];
        MeshClaim[] known = [.. _all.Select(Followed).OfType<MeshClaim>()];
        List<MeshClaim> all = [.. known.Select(claim => Settled(claim, known))];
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

        MeshClaim? Followed(MeshClaim claim) => present.GetValueOrDefault(claim.Cluster) switch
        {
            { Spec.Mesh: { Enabled: true } mesh } => Narrowed(claim, mesh, listed),
            not null => Ended(claim, hold: TimeSpan.Zero, now),
            null when unreadable.Contains(claim.Cluster, StringComparer.Ordinal) => claim,
            null => Ended(claim, HasHeir(claim) ? TimeSpan.FromMinutes(HoldMinutes) : _memory, now),
        };

        // A paused cluster may have no agents, so it cannot serve the pods.
        bool HasHeir(MeshClaim claim) => Array.Exists(
            _all, other => other.Succeeds(claim) && present.GetValueOrDefault(other.Cluster) is { Spec.Paused: not true });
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
    private static MeshClaim? Ended(MeshClaim claim, TimeSpan hold, DateTimeOffset now)
    {
        DateTimeOffset since = claim.EndedAt ?? now;
        bool isHeld = !claim.HasLapsed && now - since < hold;
        return now - since < _memory ? claim with { EndedAt = since, HasLapsed = !isHeld } : null;
    }

    /// <summary>
    /// Without a later mesh, a claim that has returned is undisputed. One that has ended keeps no new cluster waiting, but it is
    /// remembered: its pods may still run when a second cluster appears and the first one returns.
    /// </summary>
    private static MeshClaim Settled(MeshClaim claim, MeshClaim[] known) =>
        Array.Exists(known, other => other.Succeeds(claim)) ? claim : claim with { HasLapsed = claim.EndedAt is not null };

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(MeshClaim[]))]
    private sealed partial class ClaimsJson : JsonSerializerContext;
}
