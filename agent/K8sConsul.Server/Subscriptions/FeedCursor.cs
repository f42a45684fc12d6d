using K8sConsul.Acl;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>What one subscriber has received of a feed. It holds a position and no queue, so a slow subscriber costs no memory.</summary>
internal sealed class FeedCursor(Feed feed)
{
    private Authority? _authority;
    private long _position;
    private ulong _index;
    private int _hidden;

    public Feed Feed => feed;

    public bool HasHidden => _hidden > 0;

    public bool IsAt(FeedVersion version, Authority authority) =>
        version.Position == _position && version.Index == _index && ReferenceEquals(authority, _authority);

    /// <summary>Moves to <paramref name="version"/> as <paramref name="authority"/> sees it.</summary>
    /// <returns>What to send: a snapshot at first, after a change of visibility, and when the feed's history is too short.</returns>
    public (bool IsSnapshot, List<Entry> Entries) Advance(FeedVersion version, Authority authority)
    {
        Authority? former = _authority;
        bool seesTheSame = ReferenceEquals(authority, former)
            || (former is not null
                && version.Position == _position
                && version.Entries.All(entry => entry.IsVisibleTo(former) == entry.IsVisibleTo(authority)));
        IEnumerable<FeedChange>? changes = seesTheSame ? version.ChangesSince(_position) : null;
        (_authority, _position, _index) = (authority, version.Position, version.Index);
        return changes is null ? (true, Snapshot(version, authority)) : (false, Delta(changes, authority));
    }

    private List<Entry> Snapshot(FeedVersion version, Authority authority)
    {
        List<Entry> visible = [.. version.Entries.Where(entry => entry.IsVisibleTo(authority)).Select(static entry => entry.Encoded)];
        _hidden = version.Entries.Count - visible.Count;
        return visible;
    }

    private List<Entry> Delta(IEnumerable<FeedChange> changes, Authority authority)
    {
        var entries = new List<Entry>();
        foreach ((FeedEntry? before, FeedEntry? after) in changes)
        {
            bool? wasVisible = before?.IsVisibleTo(authority);
            bool? isVisible = after?.IsVisibleTo(authority);
            _hidden += (isVisible == false ? 1 : 0) - (wasVisible == false ? 1 : 0);
            if (isVisible == true)
            {
                entries.Add(after!.Encoded);
            }
            else if (wasVisible == true)
            {
                entries.Add(new Entry { Key = before!.Key });
            }
        }

        return entries;
    }
}
