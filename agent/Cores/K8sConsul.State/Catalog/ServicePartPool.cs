using K8sConsul.State.Codec;
using K8sConsul.State.Records;

namespace K8sConsul.State.Snapshots;

/// <summary>
/// Lets the checks that are read from a snapshot share the name and the tags of their service again, as they did when they were stored.
/// Otherwise a state could need many times its memory after a restart.
/// </summary>
internal sealed class ServicePartPool
{
    /// <summary>Smaller parts add little to a check, and the pool would have an entry for each service.</summary>
    private const int PooledLengthMin = 256;

    /// <summary>A string's header takes as much as this many characters.</summary>
    private const int HeaderLength = 16;

    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly HashSet<IReadOnlyList<string>> _tags = new(EqualityComparer<IReadOnlyList<string>>.Create(AreEqual, HashOf));

    public CheckRecord Share(CheckRecord check)
    {
        if (check.ServiceName.Length >= PooledLengthMin)
        {
            check = check with { ServiceName = Share(_names, check.ServiceName) };
        }

        if (check.ServiceTags.Sum(static tag => HeaderLength + tag.Length) >= PooledLengthMin)
        {
            check = check with { ServiceTags = Share(_tags, check.ServiceTags) };
        }

        return check;
    }

    private static T Share<T>(HashSet<T> pool, T value)
    {
        if (pool.TryGetValue(value, out T? shared))
        {
            return shared;
        }

        pool.Add(value);
        return value;
    }

    private static bool AreEqual(IReadOnlyList<string>? left, IReadOnlyList<string>? right) => StoredValue.Same(left, right);

    private static int HashOf(IReadOnlyList<string> tags)
    {
        var hash = new HashCode();
        foreach (string tag in tags)
        {
            hash.Add(tag, StringComparer.Ordinal);
        }

        return hash.ToHashCode();
    }
}
