namespace K8sConsul.State;

/// <summary>
/// Where a record stands in a lookup: up to three names, which compare without case, and perhaps a text whose case matters.
/// <see cref="KeyBuffer"/> makes the bytes. The default is the key of a record that the lookup leaves out.
/// </summary>
internal readonly struct TableKey(string? first, string? second = null, string? third = null)
{
    public string? First => first;

    public string? Second => second;

    public string? Third => third;

    /// <summary>Comes last, as it is.</summary>
    public string? Text { get; init; }

    /// <summary>Ends the last part, so that all keys that go on with another one follow.</summary>
    public bool IsPrefix { get; init; }

    public bool IsNone => first is null && Text is null;

    /// <summary>Whether it is <see cref="Under"/> a single name.</summary>
    public bool IsGroup => IsPrefix && second is null && Text is null;

    /// <summary>Whether one of the names that <see cref="Under"/> takes has a NUL, the character that also ends a part.</summary>
    public bool HasNul => NulNames.Has(first) || NulNames.Has(second);

    /// <summary>Of the one record that a table has.</summary>
    public static TableKey Single => new(string.Empty);

    /// <summary>A key of the key/value store, or what such keys begin with.</summary>
    public static TableKey Exact(string text) => new() { Text = text };

    /// <summary>Of all records whose keys have these names first and go on with another.</summary>
    public static TableKey Under(string first, string? second = null) => new(first, second) { IsPrefix = true };

    /// <summary>One text for two. Different pairs give different texts, in the order of the pairs, whatever characters they have.</summary>
    public static string Pair(string first, string second) => $"{StartOfPairs(first)}\0\0{second}";

    /// <summary>What exactly those <see cref="Pair"/>s begin with whose first text begins with <paramref name="prefix"/>.</summary>
    public static string StartOfPairs(string prefix) => prefix.Replace("\0", "\0\u0001", StringComparison.Ordinal);

    public bool IsSpelledAs(in TableKey other) =>
        first == other.First && second == other.Second && third == other.Third && Text == other.Text && IsPrefix == other.IsPrefix;

    /// <summary>Whether this key begins with the very names of a key from <see cref="Under"/>, and not only with its bytes.</summary>
    public bool IsUnder(in TableKey prefix) =>
        IsSameName(first, prefix.First) && (prefix.Second is null || IsSameName(second, prefix.Second));

    /// <summary>None when there is no name.</summary>
    public static TableKey OfAny(string? first, string? second = null, string? third = null) =>
        string.IsNullOrEmpty(first) ? default : new TableKey(first, second, third);

    /// <summary>Folds as <see cref="KeyBuffer"/> does, which differs from an ordinal comparison without case beyond ASCII.</summary>
    private static bool IsSameName(string? one, string? other) =>
        one?.Length == other?.Length && one?.ToLowerInvariant() == other?.ToLowerInvariant();
}
