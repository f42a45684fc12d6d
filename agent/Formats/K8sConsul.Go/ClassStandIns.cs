using System.Globalization;

namespace K8sConsul.Go;

/// <summary>
/// Replaces the large classes of one pattern for <see cref="PatternCompatibility"/>. For .NET, <c>\pL</c> is an alternation of dozens
/// of different sets, which takes hundreds of milliseconds to compile. Its stand-in counts as the same number of sets, but has only two.
/// </summary>
internal sealed class ClassStandIns
{
    /// <summary>A class with at most this many sets is cheap, and is written as it is.</summary>
    private const int KeptSetsMax = 8;

    private readonly Dictionary<string, (string Text, int ReplacedLength)> _byKey = new(StringComparer.Ordinal);
    private int _standInCount;

    /// <summary>The total length of the text that stand-ins have replaced so far.</summary>
    public long ReplacedLength { get; private set; }

    public string TextOf(RuneClass runes)
    {
        string key = runes.ToKey();
        if (!_byKey.TryGetValue(key, out (string Text, int ReplacedLength) known))
        {
            known = Translate(runes.Expand());
            _byKey.Add(key, known);
        }

        ReplacedLength += known.ReplacedLength;
        return known.Text;
    }

    private (string Text, int ReplacedLength) Translate(RuneSet set)
    {
        string text = set.ToPattern();
        int count = set.CountUnitSets();
        if (count <= KeptSetsMax)
        {
            return (text, 0);
        }

        // Each class gets sets that occur nowhere else, so that .NET merges no more than it does in the real pattern.
        int unit = 0x100 + _standInCount++;

        // The real first alternative is one set, or a surrogate pair if the class has no member in the first plane.
        int first = count % 2 == 1 ? 1 : 2;
        string standIn = string.Create(
            CultureInfo.InvariantCulture, $@"(?:[\u{unit:x4}\udbfe]{{{first}}}|[\u{unit:x4}\udbff]{{{count - first}}})");
        return (standIn, text.Length);
    }
}
