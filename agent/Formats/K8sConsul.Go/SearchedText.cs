using System.Runtime.CompilerServices;

namespace K8sConsul.Go;

/// <summary>Reads UTF-16 text by code points, as patterns match it.</summary>
internal static class SearchedText
{
    /// <summary>Stands for the end of the text, and for half of a surrogate pair.</summary>
    public const int NoRune = -1;

    /// <summary>Reads the code point at a position and moves behind it. At the end of the text, it moves by one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Read(ReadOnlySpan<char> text, ref int position)
    {
        int index = position++;
        if ((uint)index >= (uint)text.Length)
        {
            return NoRune;
        }

        char unit = text[index];
        if (!char.IsSurrogate(unit))
        {
            return unit;
        }

        if (position < text.Length && char.IsSurrogatePair(unit, text[position]))
        {
            return char.ConvertToUtf32(unit, text[position++]);
        }

        return NoRune;
    }
}
