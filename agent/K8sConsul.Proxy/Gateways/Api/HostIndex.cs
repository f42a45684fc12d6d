namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>Finds values by host name, at a cost that does not depend on their number. Immutable.</summary>
/// <remarks>A pattern is a name, or <c>*.</c> and a suffix, whose star stands for one or more labels, or empty for every name.</remarks>
internal sealed class HostIndex<T>
    where T : class
{
    private readonly Dictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> _names;

    /// <summary>Each key begins with its dot.</summary>
    private readonly Dictionary<string, T>.AlternateLookup<ReadOnlySpan<char>> _suffixes;
    private readonly int _suffixLengthMax;
    private readonly T? _fallback;

    /// <param name="values">Of several with the same pattern, the first counts.</param>
    public HostIndex(IEnumerable<T> values, Func<T, string> patternOf)
    {
        _names = new Dictionary<string, T>(StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();
        _suffixes = new Dictionary<string, T>(StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();
        Values = [.. values.DistinctBy(patternOf, StringComparer.OrdinalIgnoreCase)];
        foreach (T value in Values)
        {
            switch (patternOf(value))
            {
                case "":
                    _fallback = value;
                    break;
                case ['*', '.', ..] wildcard:
                    _suffixes.Dictionary.Add(wildcard[1..], value);
                    _suffixLengthMax = Math.Max(_suffixLengthMax, wildcard.Length - 1);
                    break;
                case var name:
                    _names.Dictionary.Add(name, value);
                    break;
            }
        }
    }

    public IReadOnlyList<T> Values { get; }

    /// <summary>The value with the most specific pattern that matches; null if there is none.</summary>
    public T? Find(ReadOnlySpan<char> name)
    {
        int position = 0;
        return FindNext(name, ref position);
    }

    /// <summary>Yields the matching values one by one: that of the name, those of ever shorter wildcards, and the fallback.</summary>
    /// <param name="position">Zero for the first call. Pass it on unchanged to the next one.</param>
    public T? FindNext(ReadOnlySpan<char> name, ref int position)
    {
        if (position == 0)
        {
            // A client chooses the name, so suffixes that are longer than every pattern are not even hashed.
            position = Math.Max(1, name.Length - _suffixLengthMax);
            if (_names.TryGetValue(name, out T? exact))
            {
                return exact;
            }
        }

        while (position > 0 && position < name.Length)
        {
            ReadOnlySpan<char> suffix = name[position++..];
            if (suffix[0] == '.' && _suffixes.TryGetValue(suffix, out T? wildcard))
            {
                return wildcard;
            }
        }

        T? fallback = position > 0 ? _fallback : null;
        position = -1;
        return fallback;
    }
}
