using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Replication;

/// <summary>The steps that make the local records equal to the primary datacenter's, in order.</summary>
/// <param name="Deleted">Keys that the primary does not have, or whose token has another secret there.</param>
/// <param name="Renamed">Local records under a temporary name, because another record takes theirs. Their rules stay in force.</param>
/// <param name="Stored">Records that are new or differ.</param>
internal sealed record AclDifference(IReadOnlyList<string> Deleted, IReadOnlyList<AclRecord> Renamed, IReadOnlyList<AclRecord> Stored)
{
    /// <summary>The API accepts no name with a colon, so these never collide.</summary>
    private const string TemporaryPrefix = "replicating:";

    public static AclDifference Between(ReplicatedKind kind, IEnumerable<AclRecord> own, IReadOnlyCollection<AclRecord> primary)
    {
        var present = own.ToDictionary(kind.KeyOf, StringComparer.Ordinal);
        var wanted = primary.ToDictionary(kind.KeyOf, StringComparer.Ordinal);
        var wantedNames = primary.Select(NameOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var deleted = new List<string>();
        var renamed = new List<AclRecord>();
        foreach ((string key, AclRecord copy) in present)
        {
            if (!wanted.TryGetValue(key, out AclRecord? original) || (copy as TokenRecord)?.SecretId != (original as TokenRecord)?.SecretId)
            {
                deleted.Add(key);
            }
            else if (NameOf(copy) != NameOf(original) && wantedNames.Contains(NameOf(copy)))
            {
                string name = TemporaryPrefix + key;
                renamed.Add(copy is RoleRecord role ? role with { Name = name } : (PolicyRecord)copy with { Name = name });
            }
        }

        return new AclDifference(
            deleted,
            renamed,
            [.. primary.Where(record => !present.TryGetValue(kind.KeyOf(record), out AclRecord? copy) || !IsSame(record, copy))]);
    }

    /// <summary>Compares all fields: the hash of a record leaves out some, such as a token's secret and expiration time.</summary>
    private static bool IsSame(AclRecord left, AclRecord right) => Contents(left).AsSpan().SequenceEqual(Contents(right));

    private static byte[] Contents(AclRecord record) => new AclSetCommand(record with { CreateIndex = 0, ModifyIndex = 0 }).Encode();

    private static string NameOf(AclRecord record) => (record as PolicyRecord)?.Name ?? (record as RoleRecord)?.Name ?? string.Empty;
}
