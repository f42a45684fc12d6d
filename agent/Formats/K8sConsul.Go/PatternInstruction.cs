using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace K8sConsul.Go;

internal enum PatternOperation : byte
{
    Rune,
    FoldedRune,
    Class,
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordBoundary,
    NoWordBoundary,
    AsciiWordBoundary,
    NoAsciiWordBoundary,
    Save,
    Split,

    /// <summary>A split whose preferred path reads one code point and returns to it, as in <c>.*</c>.</summary>
    Loop,
    BeginCount,
    EndCount,
    Match,
}

/// <summary>A state of the automaton. A counted repeat is not unrolled, so one instruction stands for many states.</summary>
/// <param name="Address">The index of the instruction; negative for no state.</param>
/// <param name="Copy">The current iterations of all enclosing counted repeats, as the digits of one number. The innermost is last.</param>
internal readonly record struct PatternState(int Address, int Copy)
{
    public static PatternState None => new(-1, 0);
}

/// <summary>One instruction of a <see cref="PatternProgram"/>. Addresses fit 16 bits because the length of a pattern is limited.</summary>
internal readonly struct PatternInstruction
{
    public const int SizeBytes = 24;

    public RuneClass? Class { get; init; }

    /// <summary>
    /// The code point, the slot to save to, or the number of copies of a counted repeat. For a split, it is a mask with the bit
    /// <c>c % 32</c> for each ASCII character <c>c</c> with which its second choice can begin.
    /// </summary>
    public int Value { get; init; }

    /// <summary>Where paths join, the number of the first copy in a <see cref="VisitedSet"/>; otherwise -1.</summary>
    public int Join { get; init; }

    /// <summary>The following instruction. A split prefers it, and a counted repeat leaves by it.</summary>
    public short Next { get; init; }

    /// <summary>The second choice of a split, or the body of a counted repeat.</summary>
    public short Other { get; init; }

    /// <summary>The least number of iterations of a counted repeat.</summary>
    public short Min { get; init; }

    public PatternOperation Operation { get; init; }

    public RepeatOptions Options { get; init; }

    public bool Reads => Operation is PatternOperation.Rune or PatternOperation.FoldedRune or PatternOperation.Class;

    /// <summary>Tests a code point of the text. <see cref="SearchedText.NoRune"/> matches nothing.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Accepts(int rune) => Operation switch
    {
        PatternOperation.Rune => rune == Value,
        PatternOperation.Class => Class!.Contains(rune),
        _ => CaseFolding.KeyOf(rune) == Value,
    };

    /// <summary>False if the second choice of a split is certain to fail at this position.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MayTakeOther(ReadOnlySpan<char> text, int position) =>
        (uint)position >= (uint)text.Length || text[position] >= 128 || ((Value >> text[position]) & 1) != 0;

    public bool HoldsAt(ReadOnlySpan<char> text, int position) => Operation switch
    {
        PatternOperation.TextStart => position == 0,
        PatternOperation.TextEnd => position == text.Length,
        PatternOperation.LineStart => position == 0 || text[position - 1] == '\n',
        PatternOperation.LineEnd => position == text.Length || text[position] == '\n',
        PatternOperation.WordBoundary => IsWord(text, position - 1) != IsWord(text, position),
        PatternOperation.NoWordBoundary => IsWord(text, position - 1) == IsWord(text, position),
        PatternOperation.AsciiWordBoundary => IsAsciiWord(text, position - 1) != IsAsciiWord(text, position),
        PatternOperation.NoAsciiWordBoundary => IsAsciiWord(text, position - 1) == IsAsciiWord(text, position),
        _ => throw new UnreachableException(),
    };

    /// <summary>The states that follow an iteration of a counted repeat, in the order of preference.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public (PatternState First, PatternState Second) AfterIteration(int copy)
    {
        (int outer, int iteration) = Math.DivRem(copy, Value);
        int done = iteration + 1;
        var leave = new PatternState(Next, outer);
        if (done == Value && !Options.HasFlag(RepeatOptions.Unbounded))
        {
            return (leave, PatternState.None);
        }

        // The last copy of x{n,} repeats itself.
        var again = new PatternState(Other, done == Value ? copy : copy + 1);
        if (done < Min)
        {
            return (again, PatternState.None);
        }

        return Options.HasFlag(RepeatOptions.Lazy) ? (leave, again) : (again, leave);
    }

    private static bool IsAsciiWord(ReadOnlySpan<char> text, int index) =>
        (uint)index < (uint)text.Length && (char.IsAsciiLetterOrDigit(text[index]) || text[index] == '_');

    /// <summary>The wider set of <see cref="PatternDialect.Stable"/>.</summary>
    private static bool IsWord(ReadOnlySpan<char> text, int index)
    {
        if (index < 0 || index >= text.Length)
        {
            return false;
        }

        char unit = text[index];
        return char.IsLetterOrDigit(unit)
            || unit is '\u200c' or '\u200d'
            || char.GetUnicodeCategory(unit) is UnicodeCategory.NonSpacingMark or UnicodeCategory.ConnectorPunctuation;
    }
}

[Flags]
internal enum RepeatOptions : byte
{
    None = 0,
    Lazy = 1,
    Unbounded = 2,
}
