using K8sConsul.Acl;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>Decides which subscriptions of a session share a copy at the agent, and what each copy is sent.</summary>
/// <remarks>
/// After each update, every subscription reads exactly what its token could see of some version. So a copy changes in place only if all
/// its members see the change alike. Otherwise some of them first move to a new copy that begins as this one.
/// </remarks>
internal sealed class CopyPlanner
{
    private ulong _lastCopyId;

    /// <summary>The updates that bring subscriptions of one feed to <paramref name="version"/>. Send each before taking the next.</summary>
    /// <param name="subscriptions">Those that are behind were resolved after the version was read.</param>
    /// <param name="version">The feed's latest.</param>
    public IEnumerable<CopyUpdate> Plan(List<SessionSubscription> subscriptions, FeedVersion version)
    {
        // The copies at the version, of which no two are equal; and the subscriptions that need another copy than they have.
        List<FeedCursor> current = [];
        List<SessionSubscription> unplaced = [];
        foreach (IGrouping<FeedCursor?, SessionSubscription> members in subscriptions.GroupBy(static one => one.Copy))
        {
            IEnumerable<FeedChange>? changes = members.Key?.ChangesUpTo(version);
            List<SessionSubscription> following = [];

            // A subscription whose rights are not known now stays where it is.
            foreach (SessionSubscription member in members.Where(static one => one.Token is { IsPending: false, Authorizer: not null }))
            {
                List<SessionSubscription> list = changes is not null && member.IsPlaced ? following : unplaced;
                list.Add(member);
            }

            if (members.Key is not { } copy || changes is null)
            {
                continue;
            }

            if (copy.IsAt(version))
            {
                KeepOrMerge(copy, following, version, current, unplaced);
                continue;
            }

            foreach (List<SessionSubscription> alike in Partition(following, changes))
            {
                CopyUpdate update = Advance(copy, alike, version, changes);
                yield return update;
                KeepOrMerge(update.Copy, alike, version, current, unplaced);
            }
        }

        foreach (SessionSubscription subscription in unplaced)
        {
            yield return Place(subscription, version, current);
        }
    }

    /// <summary>Groups the members of a copy by the new entries that they may see. They agree on all others.</summary>
    private static IEnumerable<List<SessionSubscription>> Partition(List<SessionSubscription> members, IEnumerable<FeedChange> changes)
    {
        if (members.Count <= 1)
        {
            return members.Count == 0 ? [] : [members];
        }

        FeedEntry[] added = [.. changes.Select(static change => change.After).OfType<FeedEntry>()];
        return members.GroupBy(member => new Visibility(added, member.Authorizer!)).Select(static alike => alike.ToList());
    }

    /// <summary>The members of a copy that has become equal to another move there.</summary>
    private static void KeepOrMerge(
        FeedCursor copy,
        List<SessionSubscription> members,
        FeedVersion version,
        List<FeedCursor> current,
        List<SessionSubscription> unplaced)
    {
        foreach (FeedCursor other in current)
        {
            if (other.Hidden == copy.Hidden && other.Matches(version, new Visibility(version.Entries, copy.Authorizer)))
            {
                unplaced.AddRange(members);
                return;
            }
        }

        current.Add(copy);
    }

    /// <summary>A snapshot, or only the buckets in which it differs from what the agent holds.</summary>
    private static (Update Head, IEnumerable<Entry> Entries) Begin(SessionSubscription subscription, FeedVersion version, Visibility seen)
    {
        IEnumerable<FeedEntry> visible = version.Entries.Where((_, at) => seen.Shows(at));
        ReadOnlySpan<byte> held = subscription.HeldDigests.Span;
        int bucketCount = BucketDigests.BucketCountOf(held);
        if (bucketCount == 0)
        {
            return (new Update { Reset = true }, visible.Select(static entry => entry.Encoded));
        }

        byte[] wanted = BucketDigests.Of(visible.Select(static entry => entry.Hash), version.Entries.Count, bucketCount);
        bool[] differs = BucketDigests.Differences(held, wanted);
        var resume = new Resume
        {
            Subscription = subscription.Id,
            BucketCount = bucketCount,
            DiscardedBuckets = { Enumerable.Range(0, bucketCount).Where(bucket => differs[bucket]) },
        };
        IEnumerable<FeedEntry> missing = visible.Where(entry => differs[BucketDigests.BucketOf(entry.Hash, bucketCount)]);
        return (new Update { Resume = resume }, missing.Select(static entry => entry.Encoded));
    }

    private CopyUpdate Advance(FeedCursor copy, List<SessionSubscription> members, FeedVersion version, IEnumerable<FeedChange> changes)
    {
        Authorizer authorizer = members[0].Authorizer!;
        if (members.Count == copy.MemberCount)
        {
            return new CopyUpdate(copy, new Update(), Joining: [], copy.Advance(version, changes, authorizer));
        }

        var fork = new FeedCursor(++_lastCopyId, copy);
        foreach (SessionSubscription member in members)
        {
            member.Join(fork);
        }

        return new CopyUpdate(fork, new Update { Base = copy.Id }, members, fork.Advance(version, changes, authorizer));
    }

    /// <summary>Joins the copy that has exactly what the subscription's token sees, or else begins one.</summary>
    private CopyUpdate Place(SessionSubscription subscription, FeedVersion version, List<FeedCursor> current)
    {
        current.RemoveAll(static copy => copy.MemberCount == 0);
        Authorizer authorizer = subscription.Token.Authorizer!;
        FeedCursor? found = current.Find(copy => copy.Authorizer.GrantsSameAs(authorizer));
        var head = new Update();
        IEnumerable<Entry> entries = [];
        if (found is null)
        {
            var visibility = new Visibility(version.Entries, authorizer);
            found = current.Find(copy => copy.Matches(version, visibility));
            if (found is null)
            {
                (head, entries) = Begin(subscription, version, visibility);
                found = new FeedCursor(++_lastCopyId, version, authorizer, visibility.Hidden);
                current.Add(found);
            }
        }

        subscription.Join(found);
        return new CopyUpdate(found, head, [subscription], entries);
    }
}

/// <summary>One update of a copy, before it is split into parts.</summary>
/// <param name="Copy">Knows what is hidden once the entries have been enumerated.</param>
/// <param name="Head">Says how the copy begins, if it is new.</param>
/// <param name="Joining">The subscriptions that move to the copy.</param>
/// <param name="Entries">Lazy.</param>
internal readonly record struct CopyUpdate(
    FeedCursor Copy, Update Head, IReadOnlyList<SessionSubscription> Joining, IEnumerable<Entry> Entries);
