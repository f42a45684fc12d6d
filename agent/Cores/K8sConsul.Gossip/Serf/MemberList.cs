using System.Collections.Immutable;

namespace K8sConsul.Gossip;

/// <summary>
/// An immutable view of a whole pool. A reader takes it once and sees one consistent moment; a later view has a greater
/// <see cref="Version"/>.
/// </summary>
public sealed class MemberList
{
    public static readonly MemberList Empty = new(0, ImmutableSortedDictionary.Create<string, Member>(StringComparer.Ordinal));

    private readonly ImmutableSortedDictionary<string, Member> _byName;
    private readonly Lazy<ImmutableArray<Member>> _all;

    internal MemberList(ulong version, ImmutableSortedDictionary<string, Member> byName)
    {
        (Version, _byName) = (version, byName);

        // A pool of thousands changes far more often than anybody lists it.
        _all = new Lazy<ImmutableArray<Member>>(() => [.. byName.Values]);
    }

    /// <summary>Grows with every change of any member.</summary>
    public ulong Version { get; }

    /// <summary>All members, sorted by name (ordinal).</summary>
    public ImmutableArray<Member> All => _all.Value;

    public int Count => _byName.Count;

    /// <summary>A list made by hand, for tests of what reads lists.</summary>
    public static MemberList From(ulong version, IEnumerable<Member> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        return new MemberList(version, members.ToImmutableSortedDictionary(member => member.Name, member => member, StringComparer.Ordinal));
    }

    public Member? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The members that are new or have changed since an earlier list, and as they were there, those that are gone.</summary>
    public IEnumerable<Member> ChangesSince(MemberList earlier)
    {
        if (ReferenceEquals(this, earlier))
        {
            yield break;
        }

        // Both are sorted, and they share the members that have not changed.
        ImmutableArray<Member> before = earlier.All;
        int next = 0;
        foreach (Member member in All)
        {
            while (next < before.Length && string.CompareOrdinal(before[next].Name, member.Name) < 0)
            {
                yield return before[next++];
            }

            Member? former = next < before.Length && before[next].Name == member.Name ? before[next++] : null;
            if (!ReferenceEquals(former, member))
            {
                yield return member;
            }
        }

        while (next < before.Length)
        {
            yield return before[next++];
        }
    }

    /// <summary>The same moment without some members.</summary>
    public MemberList Without(IEnumerable<string> names) => new(Version, _byName.RemoveRange(names));
}
