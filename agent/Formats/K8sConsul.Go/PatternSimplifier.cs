namespace K8sConsul.Go;

/// <summary>
/// Removes operators that change no result, because a counted repeat around them would multiply their states. If only the existence
/// of a match matters, at most a few states remain for each character, class and assertion that <see cref="GoRegex.SizeMax"/> counts.
/// </summary>
/// <remarks>The parser calls it from the inside out, so the parts of a node are simplified already.</remarks>
internal static class PatternSimplifier
{
    /// <param name="captures">The order of preference among matches must be kept.</param>
    public static PatternNode Simplify(PatternNode.Group group, bool captures)
    {
        int firstEmpty = group.Alternatives.FindIndex(static alternative => alternative.Length == 0);
        if (firstEmpty < 0)
        {
            return Unwrap(group);
        }

        List<PatternNode.Sequence> others = group.Alternatives.FindAll(static alternative => alternative.Length > 0);
        if (captures || others.Count == 0)
        {
            others.Insert(firstEmpty, group.Alternatives[firstEmpty]);
            return Unwrap(new PatternNode.Group(others, group.Number));
        }

        // "(|x)" matches what "x?" matches.
        PatternNode body = Unwrap(new PatternNode.Group(others, number: 0));
        return Simplify(new PatternNode.Repeat(body, min: 0, max: 1, isLazy: false), captures);
    }

    /// <param name="captures">The order of preference among matches must be kept.</param>
    public static PatternNode Simplify(PatternNode.Repeat outer, bool captures)
    {
        if (outer is { Min: 1, Max: 1 })
        {
            return outer.Body;
        }

        if (outer.Body is not PatternNode.Repeat inner || !IsUncounted(outer) || !IsUncounted(inner))
        {
            return outer;
        }

        if (inner.Min == outer.Min && inner.Max == outer.Max && inner.IsLazy == outer.IsLazy)
        {
            return inner;
        }

        // Two different ones of "?", "*" and "+" match what "*" matches.
        return captures ? outer : new PatternNode.Repeat(inner.Body, min: 0, max: -1, isLazy: false);
    }

    private static bool IsUncounted(PatternNode.Repeat repeat) => repeat is { Min: 0, Max: 1 } or { Min: <= 1, Max: < 0 };

    /// <summary>Returns the only item of a group that does not capture, and any other group itself.</summary>
    private static PatternNode Unwrap(PatternNode.Group group)
    {
        if (group.Number > 0 || group.Alternatives.Count > 1)
        {
            return group;
        }

        return group.Alternatives[0].Items.Find(item => item.Length == group.Length) ?? group;
    }
}
