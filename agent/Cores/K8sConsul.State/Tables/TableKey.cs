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

    /// <summary>None when there is no name.</summary>
    public static TableKey OfAny(string? first, string? second = null, string? third = null) =>
        string.IsNullOrEmpty(first) ? default : new TableKey(first, second, third);
}
