using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace K8sConsul.Go;

/// <summary>
/// Tells whether release 2.3 and earlier can compile a pattern. They translate it for .NET's non-backtracking engine, whose limit of
/// size is lower than <see cref="GoRegex.SizeMax"/>. A pattern that is stored or sent to a proxy must stay within both.
/// </summary>
public static class PatternCompatibility
{
    /// <summary>An alternative that never matches, to be added to what .NET searches for without backtracking.</summary>
    /// <remarks>Without it the engine can miss a match if the pattern begins with something optional: dotnet/runtime#130176.</remarks>
    public const string SearchGuard = @"|\z[\s\S]";

    /// <summary>The engine's limit on its estimate of the automaton's size.</summary>
    private const int NodesMax = 10_000;

    /// <summary>The factor by which any assertion raises that estimate.</summary>
    private const int AssertionFactor = 5;

    /// <summary>The most characters of large classes that are written for the engine. That is enough for a hundred <c>\pL</c>.</summary>
    private const int ConfirmedLengthMax = 1024 * 1024;

    /// <summary>Returns the error with which those releases refuse the pattern, or null if they accept it.</summary>
    /// <param name="captures">True if it is used as a <see cref="GoPattern"/>, and false for a <see cref="GoRegex"/>.</param>
    public static string? FindError(string pattern, bool captures = false)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        try
        {
            PatternNode.Group root = new PatternParser(pattern, captures) { IsVerbatim = true }.Parse();
            return IsAccepted(root, captures) ? null : new GoRegexSyntaxException("expression too large", pattern).Message;
        }
        catch (GoRegexSyntaxException refusal)
        {
            return refusal.Message;
        }
    }

    private static bool IsAccepted(PatternNode.Group root, bool captures)
    {
        // The engine simplifies a pattern before it estimates the size, so above the bound only the engine knows the answer.
        var standIns = new ClassStandIns();
        if (BoundOfEstimate(root, captures) <= NodesMax || Compiles(root, captures, standIns))
        {
            return true;
        }

        // Real classes can have parts in common that their stand-ins do not have, so a refusal is confirmed with them.
        return standIns.ReplacedLength is > 0 and <= ConfirmedLengthMax && Compiles(root, captures, standIns: null);
    }

    /// <summary>Asks the engine. Without stand-ins, it gets what it gets in release 2.3.</summary>
    /// <remarks>
    /// Unlike that release's .NET 10, this engine counts the body of a <c>*</c> twice if it contains another unbounded repeat. It counts
    /// the body of a <c>?</c> once, so a refusal is confirmed in that form.
    /// </remarks>
    internal static bool Compiles(PatternNode.Group root, bool captures, ClassStandIns? standIns)
    {
        string guard = captures ? SearchGuard : "";
        string text = Translate(root, standIns);
        if (Compiles(text + guard))
        {
            return true;
        }

        string countedOnce = Translate(root, standIns, starsAreOptional: true);
        return !string.Equals(countedOnce, text, StringComparison.Ordinal) && Compiles(countedOnce + guard);
    }

    private static bool Compiles(string translated)
    {
        const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;
        try
        {
            _ = new Regex(translated, Options, Regex.InfiniteMatchTimeout);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    /// <summary>The engine's estimate for the pattern as written: the number of sets of UTF-16 units, with repeats unrolled.</summary>
    internal static long BoundOfEstimate(PatternNode.Group root, bool captures)
    {
        // The search guard has one set and one assertion.
        long sets = captures ? 1 : 0;
        bool hasAssertion = captures;
        var setsOfClasses = new Dictionary<string, int>(StringComparer.Ordinal);
        var pending = new Stack<(PatternNode Node, long Copies)>();
        pending.Push((root, 1));
        while (sets <= NodesMax && pending.TryPop(out (PatternNode Node, long Copies) part))
        {
            switch (part.Node)
            {
                case PatternNode.Leaf { IsNullable: true }:
                    hasAssertion = true;
                    break;
                case PatternNode.Leaf { Class: { } runes }:
                    string key = runes.ToKey();
                    if (!setsOfClasses.TryGetValue(key, out int setsOfClass))
                    {
                        setsOfClass = runes.Expand().CountUnitSets();
                        setsOfClasses.Add(key, setsOfClass);
                    }

                    sets += part.Copies * setsOfClass;
                    break;
                case PatternNode.Leaf leaf:
                    sets += part.Copies * SetOf(leaf).CountUnitSets();
                    break;
                case PatternNode.Sequence sequence:
                    sequence.Items.ForEach(item => pending.Push((item, part.Copies)));
                    break;
                case PatternNode.Group group:
                    group.Alternatives.ForEach(alternative => pending.Push((alternative, part.Copies)));
                    break;
                case PatternNode.Repeat repeat:
                    int count = repeat.Max < 0 ? repeat.Min + 1 : Math.Max(repeat.Max, 1);
                    pending.Push((repeat.Body, Math.Min(part.Copies * count, NodesMax)));
                    break;
                default:
                    throw new UnreachableException();
            }
        }

        return (sets + 1) * (hasAssertion ? AssertionFactor : 1);
    }

    /// <summary>Writes the pattern for .NET, in exactly the form that release 2.3 gives it unless there are stand-ins.</summary>
    /// <param name="starsAreOptional">Writes <c>?</c> for each <c>*</c> that repeats a group.</param>
    internal static string Translate(PatternNode.Group root, ClassStandIns? standIns = null, bool starsAreOptional = false)
    {
        var text = new StringBuilder();
        var pending = new Stack<object>();
        PushAlternatives(pending, root);
        while (pending.TryPop(out object? part))
        {
            switch (part)
            {
                case string literal:
                    text.Append(literal);
                    break;
                case PatternNode.Leaf { Class: { } runes } when standIns is not null:
                    text.Append(standIns.TextOf(runes));
                    break;
                case PatternNode.Leaf leaf:
                    text.Append(TextOf(leaf));
                    break;
                case PatternNode.Sequence sequence:
                    for (int i = sequence.Items.Count - 1; i >= 0; i--)
                    {
                        pending.Push(sequence.Items[i]);
                    }

                    break;
                case PatternNode.Group group:
                    text.Append(group.Number > 0 ? string.Create(CultureInfo.InvariantCulture, $"(?<{group.Number}>") : "(?:");
                    pending.Push(")");
                    PushAlternatives(pending, group);
                    break;
                case PatternNode.Repeat repeat when starsAreOptional && BodyOfStar(repeat) is PatternNode.Group body:
                    text.Append("(?:");
                    pending.Push(repeat.IsLazy ? ")??" : ")?");
                    pending.Push(body);
                    break;
                case PatternNode.Repeat repeat:
                    text.Append("(?:");
                    pending.Push(")" + CountOf(repeat) + (repeat.IsLazy ? "?" : ""));
                    pending.Push(repeat.Body);
                    break;
                default:
                    throw new UnreachableException();
            }
        }

        return text.ToString();
    }

    /// <summary>The engine merges a repeat with one that is all of its body, so that <c>(?:x?)+</c> becomes <c>x*</c>.</summary>
    /// <returns>What the merged repeat repeats, or null if it is no <c>*</c>.</returns>
    private static PatternNode? BodyOfStar(PatternNode.Repeat repeat)
    {
        bool isOptional = repeat.Min == 0;
        bool isUnbounded = repeat.Max < 0;
        while (repeat.Max != 0 && Unwrapped(repeat.Body) is PatternNode.Repeat inner && inner.IsLazy == repeat.IsLazy)
        {
            bool leavesGaps = (isOptional && inner.Min > 1) || (inner.Max >= 0 && inner.Max < 2 * inner.Min);
            if (leavesGaps)
            {
                break;
            }

            isOptional |= inner.Min == 0;
            isUnbounded |= inner.Max < 0;
            repeat = inner;
        }

        return isOptional && isUnbounded && repeat.Max != 0 ? repeat.Body : null;
    }

    /// <summary>Without the parentheses that do not capture and have only one item.</summary>
    private static PatternNode Unwrapped(PatternNode node)
    {
        while (node is PatternNode.Group { Number: 0, Alternatives: [{ Items: [var only] }] })
        {
            node = only;
        }

        return node;
    }

    private static void PushAlternatives(Stack<object> pending, PatternNode.Group group)
    {
        for (int i = group.Alternatives.Count - 1; i >= 0; i--)
        {
            pending.Push(group.Alternatives[i]);
            pending.Push(i > 0 ? "|" : "");
        }
    }

    private static string CountOf(PatternNode.Repeat repeat) => (repeat.Min, repeat.Max) switch
    {
        (0, -1) => "*",
        (1, -1) => "+",
        (0, 1) => "?",
        (_, -1) => string.Create(CultureInfo.InvariantCulture, $"{{{repeat.Min},}}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{{{repeat.Min},{repeat.Max}}}"),
    };

    private static string TextOf(PatternNode.Leaf leaf) => leaf.Operation switch
    {
        PatternOperation.TextStart => @"\A",
        PatternOperation.TextEnd => @"\z",
        PatternOperation.LineStart => "(?m:^)",
        PatternOperation.LineEnd => "(?m:$)",
        PatternOperation.WordBoundary => @"\b",
        PatternOperation.NoWordBoundary => @"\B",
        _ => SetOf(leaf).ToPattern(),
    };

    private static RuneSet SetOf(PatternNode.Leaf leaf) => leaf.Operation switch
    {
        PatternOperation.Rune => RuneSet.Of(leaf.Rune),
        PatternOperation.FoldedRune => RuneSet.OfRanges([(leaf.Rune, leaf.Rune), .. CaseFolding.OrbitOf(leaf.Rune).Select(r => (r, r))]),
        _ => leaf.Class!.Expand(),
    };
}
