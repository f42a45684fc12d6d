using System.Globalization;
using System.Runtime.CompilerServices;

namespace K8sConsul.Go;

/// <summary>
/// A character class as it was written: ranges, Unicode categories, case folding and negation. Nothing is expanded, so
/// <c>\pL</c> is as small as <c>[a-z]</c>. Immutable.
/// </summary>
internal sealed class RuneClass
{
    private readonly RuneSet _ranges;
    private readonly uint _categories;
    private readonly bool _foldsCase;
    private readonly bool _isNegated;
    private readonly ulong _asciiLow;
    private readonly ulong _asciiHigh;

    /// <param name="categories">One bit for each <see cref="UnicodeCategory"/>.</param>
    /// <param name="foldsCase">Adds the other cases of all members, before the class is negated.</param>
    public RuneClass(RuneSet ranges, uint categories = 0, bool foldsCase = false, bool isNegated = false)
    {
        _ranges = ranges;
        _categories = categories;
        _foldsCase = foldsCase;
        _isNegated = isNegated;
        for (int bit = 0; bit < 64; bit++)
        {
            _asciiLow |= Evaluate(bit) ? 1UL << bit : 0;
            _asciiHigh |= Evaluate(64 + bit) ? 1UL << bit : 0;
        }
    }

    public static RuneClass Any { get; } = new(RuneSet.All);

    public static RuneClass AnyButNewLine { get; } = new(RuneSet.Of('\n'), isNegated: true);

    /// <summary>Has the bit <c>c % 32</c> for each ASCII member <c>c</c>.</summary>
    public int AsciiMask => (int)(_asciiLow | (_asciiLow >> 32) | _asciiHigh | (_asciiHigh >> 32));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Contains(int rune)
    {
        if ((uint)rune < 128)
        {
            return (((rune < 64 ? _asciiLow : _asciiHigh) >> rune) & 1) != 0;
        }

        return rune != SearchedText.NoRune && Evaluate(rune);
    }

    /// <summary>All members as ranges, of which a category has hundreds.</summary>
    public RuneSet Expand()
    {
        RuneSet set = _categories == 0 ? _ranges : _ranges.Union(UnicodeCategories.SetOf(_categories));
        set = _foldsCase ? set.FoldCase() : set;
        return _isNegated ? set.Complement() : set;
    }

    /// <summary>A text that is equal for classes that were written alike. It is much cheaper than <see cref="Expand"/>.</summary>
    public string ToKey() => string.Create(
        CultureInfo.InvariantCulture, $"{_categories} {_foldsCase} {_isNegated} {string.Join(' ', _ranges.Ranges.ToArray())}");

    private bool Evaluate(int rune)
    {
        bool found = IsListed(rune);
        if (_foldsCase && !found)
        {
            foreach (int other in CaseFolding.OrbitOf(rune))
            {
                found |= IsListed(other);
            }
        }

        return found != _isNegated;
    }

    private bool IsListed(int rune) =>
        _ranges.Contains(rune) || (_categories != 0 && ((_categories >> (int)CharUnicodeInfo.GetUnicodeCategory(rune)) & 1) != 0);
}
