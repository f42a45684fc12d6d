using System.Buffers.Binary;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Tells what the old leader does by itself during a hold from what a program writes. Nobody can stop the former.</summary>
internal static class Expiries
{
    /// <summary>The clock of the old leader may be ahead of the command's.</summary>
    private const long ClockSkewSeconds = 60;

    /// <summary>What has changed between two snapshots, apart from the ends of sessions and tokens. Our servers repeat those.</summary>
    public static IEnumerable<ItemId> OtherWrites(Inventory before, Inventory after, DateTimeOffset now)
    {
        return Comparison.Writes(before, after).Where(id => !before.Contains(id) || !IsExpiry(id, before[id]));

        bool IsExpiry(ItemId id, Fields item) => id.Kind switch
        {
            ItemId.Session => !after.Contains(id),
            ItemId.Token => !after.Contains(id) && HasExpired(item, now),
            ItemId.Query => !after.Contains(id) && EndedOwner(item) is not null,
            ItemId.Key or ItemId.BinaryKey => EndedOwner(item) is { } owner && IsGivenUp(id, item, owner),
            _ => false,
        };

        Fields? EndedOwner(Fields item)
        {
            var owner = new ItemId(ItemId.Session, item.Text("Session").ToLowerInvariant());
            return before.Contains(owner) && !after.Contains(owner) ? before[owner] : null;
        }

        bool IsGivenUp(ItemId id, Fields held, Fields owner) => owner.Text("Behavior") == SessionBehavior.Delete
            ? !after.Contains(id)
            : after.Contains(id) && IsReleased(held, after[id]);
    }

    /// <summary>The sessions of the copy that the source has ended, but not for a lack of the renewals that now go to the target.</summary>
    /// <remarks>Consul ends a session after twice its TTL. So one that it ends within one TTL of the commit was overdue before.</remarks>
    /// <param name="left">The sessions that the source had at most <paramref name="sinceCommit"/> after the commit.</param>
    public static IEnumerable<string> EndedSessions(IEnumerable<SessionFacts> copied, IEnumerable<string> left, TimeSpan sinceCommit) =>
        copied
            .Where(session => session.Ttl == TimeSpan.Zero || session.Ttl > sinceCommit)
            .Select(static session => session.Id)
            .Except(left, StringComparer.Ordinal);

    private static bool IsReleased(Fields held, Fields present) =>
        !present.Has("Session") && present.Number("LockIndex") == held.Number("LockIndex") && Comparison.HaveSameValue(held, present);

    /// <summary>Go's binary time is a version byte, and then the seconds since the year 1.</summary>
    private static bool HasExpired(Fields token, DateTimeOffset now) =>
        token["ExpirationTime"] is byte[] { Length: >= 9 } time
        && BinaryPrimitives.ReadInt64BigEndian(time.AsSpan(1)) is > 0 and long seconds
        && seconds <= (now.UtcTicks / TimeSpan.TicksPerSecond) + ClockSkewSeconds;
}
