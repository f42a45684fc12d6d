using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using DiffPlex;
using DiffPlex.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>The difference of two values, in the hunks of the unified format. Pure.</summary>
/// <remarks>A missing key counts as an empty value. The lines are escaped for a terminal, so they are not meant for <c>patch</c>.</remarks>
internal static partial class ValueDifference
{
    /// <summary>The search takes quadratic time, and a value can have half a million lines. More are shown as one replaced block.</summary>
    public const int SearchedLinesMax = 20_000;

    private const int ContextLines = 3;

    /// <summary>For <see cref="Terminal.Print(string, Regex)"/>.</summary>
    [GeneratedRegex(@"^(?:(?<good>\+.*)|(?<bad>-.*))", RegexOptions.ExplicitCapture | RegexOptions.Multiline, 60_000)]
    public static partial Regex Highlights { get; }

    /// <returns>Null for binary data.</returns>
    public static string? TextOf(ReadOnlySpan<byte> value) =>
        Utf8.IsValid(value) && !value.Contains((byte)0) ? Encoding.UTF8.GetString(value) : null;

    /// <returns>No lines if the values are equal.</returns>
    public static List<string> Between(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        if (before.SequenceEqual(after))
        {
            return [];
        }

        if (TextOf(before) is not { } oldText || TextOf(after) is not { } newText)
        {
            return [$"Binary data: {before.Length} bytes before, {after.Length} bytes after."];
        }

        string[] oldLines = LinesOf(oldText);
        string[] newLines = LinesOf(newText);
        List<string> lines = [];
        foreach (List<DiffBlock> hunk in Hunks(Blocks(oldLines, newLines)))
        {
            AppendHunk(lines, hunk, oldLines, newLines);
        }

        // Most values have no final line end, so only a change of it is mentioned.
        if (oldText.Length > 0 && newText.Length > 0 && oldText.EndsWith('\n') != newText.EndsWith('\n'))
        {
            lines.Add($"The final line end is {(newText.EndsWith('\n') ? "added" : "removed")}.");
        }

        return lines;
    }

    /// <returns>No lines if the flags are equal.</returns>
    public static string[] OfFlags(ulong before, ulong after) => before == after ? [] : [$"Flags: {before} before, {after} after."];

    /// <summary>A carriage return stays a part of its line, so that a change of line ends is visible.</summary>
    private static string[] LinesOf(string text) => text.Length == 0 ? [] : (text.EndsWith('\n') ? text[..^1] : text).Split('\n');

    private static List<DiffBlock> Blocks(string[] oldLines, string[] newLines)
    {
        int start = oldLines.AsSpan().CommonPrefixLength<string>(newLines, StringComparer.Ordinal);
        int oldEnd = oldLines.Length;
        int newEnd = newLines.Length;
        while (oldEnd > start && newEnd > start && oldLines[oldEnd - 1] == newLines[newEnd - 1])
        {
            oldEnd--;
            newEnd--;
        }

        if (oldEnd + newEnd - (2 * start) > SearchedLinesMax)
        {
            return [new DiffBlock(start, oldEnd - start, start, newEnd - start)];
        }

        DiffResult found = Differ.Instance.CreateCustomDiffs(
            Joined(oldLines[start..oldEnd]), Joined(newLines[start..newEnd]), ignoreWhiteSpace: false, LinesOf);
        return
        [
            .. found.DiffBlocks.Select(block =>
                new DiffBlock(start + block.DeleteStartA, block.DeleteCountA, start + block.InsertStartB, block.InsertCountB)),
        ];
    }

    private static string Joined(string[] lines) => lines.Length == 0 ? string.Empty : string.Join('\n', lines) + "\n";

    /// <summary>Groups the blocks whose context lines touch.</summary>
    private static List<List<DiffBlock>> Hunks(List<DiffBlock> blocks)
    {
        List<List<DiffBlock>> hunks = [];
        foreach (DiffBlock block in blocks)
        {
            if (hunks.Count == 0 || block.DeleteStartA - OldEndOf(hunks[^1][^1]) > 2 * ContextLines)
            {
                hunks.Add([]);
            }

            hunks[^1].Add(block);
        }

        return hunks;
    }

    private static void AppendHunk(List<string> lines, List<DiffBlock> hunk, string[] oldLines, string[] newLines)
    {
        DiffBlock first = hunk[0];
        DiffBlock last = hunk[^1];
        int leading = Math.Min(ContextLines, first.DeleteStartA);
        int trailing = Math.Min(ContextLines, oldLines.Length - OldEndOf(last));
        string oldRange = RangeOf(first.DeleteStartA - leading, OldEndOf(last) + trailing);
        string newRange = RangeOf(first.InsertStartB - leading, last.InsertStartB + last.InsertCountB + trailing);
        lines.Add($"@@ -{oldRange} +{newRange} @@");

        int position = first.DeleteStartA - leading;
        foreach (DiffBlock block in hunk)
        {
            Append(lines, ' ', oldLines.AsSpan(position..block.DeleteStartA));
            Append(lines, '-', oldLines.AsSpan(block.DeleteStartA, block.DeleteCountA));
            Append(lines, '+', newLines.AsSpan(block.InsertStartB, block.InsertCountB));
            position = OldEndOf(block);
        }

        Append(lines, ' ', oldLines.AsSpan(position, trailing));
    }

    private static void Append(List<string> lines, char mark, ReadOnlySpan<string> texts)
    {
        foreach (string text in texts)
        {
            // A terminal shows nothing for a byte order mark.
            lines.Add(mark + PrintableText.Lines(text).Replace("\ufeff", @"\ufeff", StringComparison.Ordinal));
        }
    }

    private static int OldEndOf(DiffBlock block) => block.DeleteStartA + block.DeleteCountA;

    /// <summary>The format counts lines from 1, and names an empty range by the line before it.</summary>
    private static string RangeOf(int start, int end) => (end - start) switch
    {
        0 => $"{start},0",
        1 => end.ToString(CultureInfo.InvariantCulture),
        _ => $"{start + 1},{end - start}",
    };
}
