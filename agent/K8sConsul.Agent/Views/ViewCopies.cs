using Google.Protobuf;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Agent.Views;

/// <summary>Applies a server's updates to the copies, and moves views between them. Used under the lock of the store.</summary>
/// <remarks>A copy exists while a view shows it or is about to. A server before 2.3 has one copy for each subscription.</remarks>
/// <param name="views">The open views by their ID.</param>
internal sealed class ViewCopies(Dictionary<ulong, View> views)
{
    /// <summary>A copy with its snapshot and its empty tree.</summary>
    private const int CopyBytes = 768;

    private readonly RecordPool _pool = new();
    private readonly HashSet<ViewCopy> _all = [];
    private readonly HashSet<ViewCopy> _empty = [];

    /// <summary>Those that the present stream updates. The others stay as they are until their views have moved.</summary>
    private readonly Dictionary<ulong, ViewCopy> _ofStream = [];

    /// <summary>The copies of earlier streams whose digests the present server has been sent.</summary>
    private readonly HashSet<ViewCopy> _offered = [];
    private long _lastVersion;

    public IReadOnlyCollection<ViewCopy> All => _all;

    /// <summary>Those whose snapshot has no records.</summary>
    public IReadOnlyCollection<ViewCopy> Empty => _empty;

    public int RecordCount => _pool.Count;

    public long SizeBytes => _pool.SizeBytes + ((long)CopyBytes * _all.Count);

    /// <summary>Applies one part of an update. Readers see the former content until the part with the commit.</summary>
    /// <param name="update">The part.</param>
    /// <param name="contact">Of its stream.</param>
    /// <param name="now">On the scale of <see cref="View.TokenExpiry"/>.</param>
    /// <returns>The views that the server has moved to a copy which the agent had given up meanwhile. They must be dropped.</returns>
    /// <exception cref="InvalidDataException">The update mixes subjects.</exception>
    public View[] Apply(Update update, ServerContact contact, TimeSpan now)
    {
        ulong id = update.Copy != 0 ? update.Copy : update.Id;
        IReadOnlyList<CopyMember> members = update.Copy != 0 ? update.Members : [OnlyMemberOf(update)];
        bool begins = update.Reset || update.Base != 0 || update.Resume is not null;
        if ((begins ? Begin(id, update, members) : _ofStream.GetValueOrDefault(id)) is not { } copy)
        {
            return [.. ViewsOf(members)];
        }

        if (members.Count > 0)
        {
            copy.Joining = members;
        }

        foreach (Entry entry in update.Entries)
        {
            copy.Apply(entry);
        }

        if (update.Commit is { } commit)
        {
            Commit(copy, commit, contact, now);
        }

        return [];
    }

    /// <summary>The digests for a view that is subscribed again. One view of a copy is enough, since the others can join it.</summary>
    public ByteString Offer(View view)
    {
        if (view.Copy is not { Snapshot: { Count: > 0 } held } copy || !_offered.Add(copy))
        {
            return ByteString.Empty;
        }

        IEnumerable<UInt128> hashes = held.Tree.All().Select(static record => record.Hash);
        return UnsafeByteOperations.UnsafeWrap(BucketDigests.Of(hashes, held.Count, BucketDigests.BucketCountFor(held.Count)));
    }

    /// <summary>The views that show a copy or are about to.</summary>
    public IEnumerable<View> UsersOf(ViewCopy copy) => copy.Views.Union(ViewsOf(copy.Joining));

    public void Leave(View view)
    {
        if (view.Copy is { } copy)
        {
            view.Copy = null;
            copy.Views.Remove(view);
            ReleaseIfUnused(copy);
        }
    }

    /// <summary>Gives up the update that a copy is receiving. The views that were to join it are dropped or disconnected.</summary>
    public void Abandon(ViewCopy copy)
    {
        copy.Joining = [];
        ReleaseIfUnused(copy);
    }

    public void EndStream()
    {
        foreach (ViewCopy copy in _ofStream.Values.ToArray())
        {
            Abandon(copy);
        }

        _ofStream.Clear();
        _offered.Clear();
    }

    private static CopyMember OnlyMemberOf(Update update) => update.Commit is { HasTokenExpiresInMs: true } commit
        ? new CopyMember { Id = update.Id, TokenExpiresInMs = commit.TokenExpiresInMs }
        : new CopyMember { Id = update.Id };

    private static void RequireSameSource(ViewCopy copy, (Topic Topic, string Subject) source)
    {
        if (copy.Source != source)
        {
            throw new InvalidDataException("the server has assigned a copy to another subject");
        }
    }

    private IEnumerable<View> ViewsOf(IReadOnlyList<CopyMember> members) =>
        members.Select(member => views.GetValueOrDefault(member.Id)).OfType<View>();

    /// <returns>Null if no view wants the copy any more, or what it begins with is gone.</returns>
    private ViewCopy? Begin(ulong id, Update update, IReadOnlyList<CopyMember> members)
    {
        Resume? resume = update.Resume;
        ViewCopy? origin = resume is null ? _ofStream.GetValueOrDefault(update.Base) : views.GetValueOrDefault(resume.Subscription)?.Copy;
        if (ViewsOf(members).FirstOrDefault() is not { } first || (!update.Reset && origin?.Snapshot is null))
        {
            return null;
        }

        ViewCopy copy = first.NewCopy(id, _pool);
        if (!update.Reset)
        {
            RequireSameSource(copy, origin!.Source);
            HashSet<int> discarded = resume is null ? [] : [.. resume.DiscardedBuckets];
            int bucketCount = resume?.BucketCount ?? 1;
            copy.BeginWith(origin.Snapshot!, record => discarded.Contains(BucketDigests.BucketOf(record.Hash, bucketCount)));
        }

        _all.Add(copy);
        _ofStream[id] = copy;
        return copy;
    }

    private void Commit(ViewCopy copy, Commit commit, ServerContact contact, TimeSpan now)
    {
        bool hasChanged = copy.Commit(commit, ++_lastVersion);
        ViewSnapshot snapshot = copy.Snapshot!;
        if (hasChanged)
        {
            foreach (View view in copy.Views)
            {
                view.Show(snapshot, contact);
            }
        }

        foreach (CopyMember member in copy.Joining)
        {
            if (views.TryGetValue(member.Id, out View? view))
            {
                view.TokenExpiry = member.HasTokenExpiresInMs
                    ? now + TimeSpan.FromMilliseconds(member.TokenExpiresInMs)
                    : TimeSpan.MaxValue;
                Move(view, copy, contact);
            }
        }

        if (snapshot.Count == 0)
        {
            _empty.Add(copy);
        }
        else
        {
            _empty.Remove(copy);
        }

        copy.Joining = [];
        ReleaseIfUnused(copy);
    }

    private void Move(View view, ViewCopy copy, ServerContact contact)
    {
        if (view.Copy != copy)
        {
            RequireSameSource(copy, view.Key.Source);
            Leave(view);
            view.Copy = copy;
            copy.Views.Add(view);
            view.Show(copy.Snapshot!, contact);
        }
    }

    private void ReleaseIfUnused(ViewCopy copy)
    {
        if (copy.Views.Count > 0 || copy.Joining.Count > 0 || !_all.Remove(copy))
        {
            return;
        }

        copy.Release();
        _empty.Remove(copy);
        _offered.Remove(copy);
        if (_ofStream.GetValueOrDefault(copy.Id) == copy)
        {
            _ofStream.Remove(copy.Id);
        }
    }
}
