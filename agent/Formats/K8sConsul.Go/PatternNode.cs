namespace K8sConsul.Go;

/// <summary>A part of a parsed pattern. Trees can be thousands of nodes deep, so nothing walks them by recursion.</summary>
/// <param name="length">The number of instructions that the part compiles to.</param>
/// <param name="isNullable">Whether it can match the empty text.</param>
internal abstract class PatternNode(int length, bool isNullable)
{
    public int Length => length;

    public bool IsNullable => isNullable;

    /// <summary>A character, a class or an assertion.</summary>
    internal sealed class Leaf(PatternOperation operation, int rune = 0, RuneClass? runes = null)
        : PatternNode(1, operation is not (PatternOperation.Rune or PatternOperation.FoldedRune or PatternOperation.Class))
    {
        public PatternOperation Operation => operation;

        public int Rune => rune;

        public RuneClass? Class => runes;
    }

    internal sealed class Sequence(List<PatternNode> items)
        : PatternNode(items.Sum(static item => item.Length), items.TrueForAll(static item => item.IsNullable))
    {
        public List<PatternNode> Items { get; } = items;
    }

    /// <summary>What stands in parentheses, or the whole pattern. Its number is 0 if it does not capture.</summary>
    internal sealed class Group(List<Sequence> alternatives, int number) : PatternNode(
        alternatives.Sum(static alternative => alternative.Length) + alternatives.Count - 1 + (number > 0 ? 2 : 0),
        alternatives.Exists(static alternative => alternative.IsNullable))
    {
        public List<Sequence> Alternatives { get; } = alternatives;

        public int Number { get; } = number;
    }

    /// <summary>A repeated item. The maximum is negative if there is none.</summary>
    internal sealed class Repeat(PatternNode body, int min, int max, bool isLazy)
        : PatternNode(LengthOf(body, min, max), min == 0 || body.IsNullable)
    {
        public PatternNode Body { get; } = body;

        public int Min { get; } = min;

        public int Max { get; } = max;

        public bool IsLazy => isLazy;

        private static int LengthOf(PatternNode body, int min, int max)
        {
            if (max == 0 || body.Length == 0)
            {
                return 0;
            }

            return body.Length + (min, max) switch
            {
                (1, 1) => 0,
                (0, 1) or (1, -1) => 1,
                (0, -1) => body.IsNullable ? 2 : 1,
                (0, _) => 3,
                _ => 2,
            };
        }
    }
}
