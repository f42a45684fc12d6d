using K8sConsul.Acl;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>What one copy at an agent has of a feed. It holds a position and no queue, so a slow agent costs no memory.</summary>
internal sealed class FeedCursor
{
    private long _position;
    private ulong _index;

    /// <summary>A copy that has what <paramref name="authorizer"/> sees of <paramref name="version"/>.</summary>
    public FeedCursor(ulong id, FeedVersion version, Authorizer authorizer, HiddenEntries hidden)
    {
        Id = id;
        Authorizer = authorizer;
        Hidden = hidden;
        _position = version.Position;
        _index = version.Index;
    }

    /// <summary>A copy that begins with the entries of <paramref name="origin"/>.</summary>
    public FeedCursor(ulong id, FeedCursor origin)
    {
        Id = id;
        Authorizer = origin.Authorizer;
        Hidden = origin.Hidden;
        _position = origin._position;
        _index = origin._index;
    }

    public ulong Id { get; }

    /// <summary>One that sees exactly the copy's entries at its position.</summary>
    public Authorizer Authorizer { get; private set; }

    public HiddenEntries Hidden { get; private set; }

    /// <summary>The agent discards the copy when this reaches zero.</summary>
    public int MemberCount { get; set; }

    public bool IsAt(FeedVersion version) => version.Position == _position && version.Index == _index;

    /// <returns>Null when the feed's history is too short.</returns>
    public IEnumerable<FeedChange>? ChangesUpTo(FeedVersion version) => version.ChangesSince(_position);

    /// <summary>Whether the copy, which is at <paramref name="version"/>, has exactly the visible entries.</summary>
    public bool Matches(FeedVersion version, Visibility visibility) =>
        Hidden == visibility.Hidden && (Hidden.Count == 0 || visibility.Equals(new Visibility(version.Entries, Authorizer)));

    /// <summary>Moves to <paramref name="version"/> for an authorizer that sees the copy's present entries and no others.</summary>
    /// <returns>
    /// What to send. It is lazy, because thousands of agents may be sent a large change at once. Enumerate it once and to the end, which
    /// updates <see cref="Hidden"/>.
    /// </returns>
    public IEnumerable<Entry> Advance(FeedVersion version, IEnumerable<FeedChange> changes, Authorizer authorizer)
    {
        Authorizer = authorizer;
        _position = version.Position;
        _index = version.Index;
        return Delta(changes);
    }

    private IEnumerable<Entry> Delta(IEnumerable<FeedChange> changes)
    {
        foreach ((FeedEntry? before, FeedEntry? after) in changes)
        {
            bool wasVisible = before is not null && before.IsVisibleTo(Authorizer);
            bool isVisible = after is not null && after.IsVisibleTo(Authorizer);
            if (before is not null && !wasVisible)
            {
                Hidden = Hidden.Without(before);
            }

            if (after is not null && !isVisible)
            {
                Hidden = Hidden.With(after);
            }

            if (isVisible)
            {
                yield return after!.Encoded;
            }
            else if (wasVisible)
            {
                yield return new Entry { Key = before!.Key };
            }
        }
    }
}
