using System.Globalization;

namespace K8sConsul.Chaos.Checks;

/// <summary>
/// The states of a watched subject. Each transaction takes it from one version to the next, and the items of a version follow from its
/// number. So any response can be judged alone, even if the outcome of a transaction is unknown.
/// </summary>
/// <remarks>
/// Version 0 is empty. Every later one sets <see cref="Head"/>. An even one also writes one slot and deletes another. The value of an item
/// is the version that wrote it.
/// </remarks>
internal static class Versions
{
    public const string Head = "head";

    private const int Slots = 6;

    /// <summary>For how many versions a slot keeps its value. It is then absent until its next turn.</summary>
    private const int Lifetime = 8;

    public static string? WrittenSlot(int version) =>
        version > 0 && version % 2 == 0 ? FormattableString.Invariant($"slot{version / 2 % Slots}") : null;

    public static string? DeletedSlot(int version) => WrittenSlot(version - Lifetime);

    /// <summary>The content of a version, in the form of <see cref="Describe"/>.</summary>
    public static string ContentOf(int version, Source source)
    {
        var items = new List<(string, string)>();
        if (version > 0 && source != Source.Catalog)
        {
            items.Add((Head, Text(version)));
        }

        for (int earlier = version; earlier > version - Lifetime; earlier--)
        {
            if (WrittenSlot(earlier) is { } slot)
            {
                items.Add((slot, Text(earlier)));
            }
        }

        return Describe(items);
    }

    /// <summary>The first version after this one that looks different in the source.</summary>
    public static int NextVisible(int version, Source source) => source == Source.Catalog ? version + 2 - (version % 2) : version + 1;

    /// <summary>Items as one text, such as <c>head=3 slot1=2</c>.</summary>
    public static string Describe(IEnumerable<(string Name, string Value)> items) =>
        string.Join(' ', items.Select(item => $"{item.Name}={item.Value}").Order(StringComparer.Ordinal));

    /// <summary>The only version that this content can be: its highest value.</summary>
    public static int Of(string content) =>
        content.Split(' ', '=').Max(word => int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int n) ? n : 0);

    public static string Text(int version) => version.ToString(CultureInfo.InvariantCulture);
}
