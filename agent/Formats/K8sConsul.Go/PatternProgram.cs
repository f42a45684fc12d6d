namespace K8sConsul.Go;

/// <summary>A compiled pattern: a nondeterministic automaton that begins at address 0. Immutable, so threads may share it.</summary>
internal sealed class PatternProgram
{
    /// <summary>The greatest product of states and positions for which a search backtracks. It bounds that search's memory.</summary>
    private const int BacktrackingMax = 256 * 1024;

    private readonly PatternInstruction[] _code;

    /// <summary>The address of the first instruction that does more than to save a position.</summary>
    private readonly int _first;

    public PatternProgram(PatternInstruction[] code, int joinCount, int stateCount)
    {
        _code = code;
        JoinCount = joinCount;
        StateCount = stateCount;
        while (code[_first].Operation == PatternOperation.Save)
        {
            _first = code[_first].Next;
        }
    }

    public ReadOnlySpan<PatternInstruction> Code => _code;

    /// <summary>The number of states in which paths join.</summary>
    public int JoinCount { get; }

    /// <summary>The number of all states. A search visits each at most once for each position in the text.</summary>
    public int StateCount { get; }

    /// <summary>Finds the leftmost match that begins at or after <paramref name="start"/>, with Go's preference among those.</summary>
    /// <param name="slots">Empty if only the result matters. Otherwise it gets the bounds of the match and of each group, or -1.</param>
    /// <param name="budget">Null for a search without a limit.</param>
    public bool Search(ReadOnlySpan<char> text, int start, Span<int> slots, SearchBudget? budget = null)
    {
        // A search that backtracks is short, so it need not be interrupted.
        bool isFound = (long)StateCount * (text.Length - start + 1) <= BacktrackingMax
            ? PatternBacktracker.Search(this, text, start, slots, out long steps)
            : PatternPikeVm.Search(this, text, start, slots, out steps, Math.Max(0, budget?.StepsLeft ?? long.MaxValue));
        budget?.Spend(steps);
        return isFound;
    }

    /// <summary>The first position from <paramref name="position"/> on at which a match could begin; -1 if there is none.</summary>
    public int NextStart(ReadOnlySpan<char> text, int position)
    {
        ref readonly PatternInstruction first = ref _code[_first];
        if (position > text.Length || (position > 0 && first.Operation == PatternOperation.TextStart))
        {
            return -1;
        }

        if (first is { Operation: PatternOperation.Rune, Value: < 0xd800 })
        {
            int distance = text[position..].IndexOf((char)first.Value);
            return distance < 0 ? -1 : position + distance;
        }

        return position;
    }
}
