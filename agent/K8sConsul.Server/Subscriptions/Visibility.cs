using System.Runtime.CompilerServices;
using K8sConsul.Acl;

namespace K8sConsul.Server.Subscriptions;

/// <summary>Which entries of a list a token may see. Two tokens share a copy only where this is equal.</summary>
internal sealed class Visibility : IEquatable<Visibility>
{
    /// <summary>A bit for each entry; empty if none is hidden.</summary>
    private readonly byte[] _hiddenBits = [];

    public Visibility(IReadOnlyList<FeedEntry> entries, Authorizer authorizer)
    {
        for (int at = 0; at < entries.Count; at++)
        {
            if (entries[at].IsVisibleTo(authorizer))
            {
                continue;
            }

            if (_hiddenBits.Length == 0)
            {
                _hiddenBits = new byte[(entries.Count + 7) / 8];
            }

            _hiddenBits[at / 8] |= (byte)(1 << (at % 8));
            Hidden = Hidden.With(entries[at]);
        }
    }

    public HiddenEntries Hidden { get; }

    public bool Shows(int position) => _hiddenBits.Length == 0 || (_hiddenBits[position / 8] & (1 << (position % 8))) == 0;

    public bool Equals(Visibility? other) => other is not null && _hiddenBits.AsSpan().SequenceEqual(other._hiddenBits);

    public override bool Equals(object? obj) => Equals(obj as Visibility);

    public override int GetHashCode() => Hidden.GetHashCode();
}

/// <summary>A summary that can follow each change. It finds the copies that may be equal, and proves nothing unless it is empty.</summary>
internal readonly record struct HiddenEntries(int Count, long Fingerprint)
{
    public HiddenEntries With(FeedEntry entry) => new(Count + 1, Fingerprint + RuntimeHelpers.GetHashCode(entry));

    public HiddenEntries Without(FeedEntry entry) => new(Count - 1, Fingerprint - RuntimeHelpers.GetHashCode(entry));
}
