namespace K8sConsul.Go;

/// <summary>
/// Follows all paths at once, one code point at a time (Pike's virtual machine). Its memory does not depend on the text's length.
/// </summary>
internal ref struct PatternPikeVm
{
    private readonly PatternProgram _program;
    private readonly ReadOnlySpan<char> _text;
    private readonly int _slotCount;
    private readonly VisitedSet _visited;

    /// <summary>The paths that have arrived at the current position, the preferred one first.</summary>
    private PooledStack<Path> _arrived;

    /// <summary>The same for the next position.</summary>
    private PooledStack<Path> _advanced;

    /// <summary>The second choices of the path that is being followed.</summary>
    private PooledStack<Path> _choices;

    private Path _best;
    private int _bestEnd = -1;
    private long _steps;

    private PatternPikeVm(PatternProgram program, ReadOnlySpan<char> text, int slotCount)
    {
        _program = program;
        _text = text;
        _slotCount = slotCount;
        _visited = new VisitedSet([], program.JoinCount);
    }

    /// <inheritdoc cref="PatternProgram.Search"/>
    /// <param name="stepsMax">If <paramref name="steps"/> exceeds it, the search has given up, and its result means nothing.</param>
    public static bool Search(
        PatternProgram program, ReadOnlySpan<char> text, int start, Span<int> slots, out long steps, long stepsMax = long.MaxValue)
    {
        var machine = new PatternPikeVm(program, text, slots.Length);
        try
        {
            machine.Run(start, stepsMax);
        }
        finally
        {
            machine._visited.Dispose();
            machine._arrived.Dispose();
            machine._advanced.Dispose();
            machine._choices.Dispose();
        }

        steps = machine._steps;
        if (machine._bestEnd >= 0 && !slots.IsEmpty)
        {
            SavedPosition.CopyTo(machine._best.Saved, slots);
            slots[0] = machine._best.Begin;
            slots[1] = machine._bestEnd;
        }

        return machine._bestEnd >= 0;
    }

    private void Run(int position, long stepsMax)
    {
        int begin = _program.NextStart(_text, position);
        while ((_arrived.Count > 0 || begin >= 0) && _steps <= stepsMax)
        {
            if (_arrived.Count == 0)
            {
                position = begin;
            }

            int after = position;
            int rune = SearchedText.Read(_text, ref after);
            if (position == begin)
            {
                _arrived.Push(new Path(default, position, Saved: null));
                begin = _program.NextStart(_text, after);
            }

            _visited.Clear();
            foreach (Path path in _arrived.Items)
            {
                if (Follow(path, position, rune))
                {
                    // Only the paths that have advanced already are preferred to this match.
                    begin = -1;
                    break;
                }
            }

            if (_bestEnd >= 0 && _slotCount == 0)
            {
                return;
            }

            PooledStack<Path> spare = _arrived;
            _arrived = _advanced;
            _advanced = spare;
            _advanced.Clear();
            position = after;
        }
    }

    /// <summary>Follows a path and its branches until each has read the code point or failed. Returns true at a match.</summary>
    private bool Follow(Path path, int position, int rune)
    {
        ReadOnlySpan<PatternInstruction> code = _program.Code;
        (PatternState state, int begin, SavedPosition? saved) = path;
        while (true)
        {
            ref readonly PatternInstruction instruction = ref code[state.Address];
            state = state with { Address = instruction.Next };
            bool continues = instruction.Join < 0 || _visited.Add(instruction.Join + state.Copy);
            if (continues)
            {
                _steps++;
                switch (instruction.Operation)
                {
                    case PatternOperation.Rune or PatternOperation.FoldedRune or PatternOperation.Class:
                        if (instruction.Accepts(rune))
                        {
                            _advanced.Push(new Path(state, begin, saved));
                        }

                        continues = false;
                        break;
                    case PatternOperation.Split or PatternOperation.Loop:
                        if (instruction.MayTakeOther(_text, position))
                        {
                            _choices.Push(new Path(state with { Address = instruction.Other }, begin, saved));
                        }

                        break;
                    case PatternOperation.Save:
                        saved = _slotCount == 0 ? null : SavedPosition.Add(saved, instruction.Value, position, _slotCount);
                        break;
                    case PatternOperation.BeginCount:
                        state = state with { Copy = state.Copy * instruction.Value };
                        break;
                    case PatternOperation.EndCount:
                        (state, PatternState second) = instruction.AfterIteration(state.Copy);
                        if (second.Address >= 0)
                        {
                            _choices.Push(new Path(second, begin, saved));
                        }

                        break;
                    case PatternOperation.Match:
                        _best = new Path(state, begin, saved);
                        _bestEnd = position;
                        _choices.Clear();
                        return true;
                    default:
                        continues = instruction.HoldsAt(_text, position);
                        break;
                }
            }

            if (!continues)
            {
                if (_choices.Count == 0)
                {
                    return false;
                }

                (state, begin, saved) = _choices.Pop();
            }
        }
    }

    private readonly record struct Path(PatternState State, int Begin, SavedPosition? Saved);

    /// <summary>The positions of groups on a path, as an immutable list with the newest first, so that branches share it.</summary>
    private sealed class SavedPosition(SavedPosition? earlier, int slot, int position)
    {
        private readonly SavedPosition? _earlier = earlier;
        private readonly int _slot = slot;
        private readonly int _position = position;
        private readonly int _length = (earlier?._length ?? 0) + 1;

        public static SavedPosition Add(SavedPosition? list, int slot, int position, int slotCount)
        {
            // A repeated group is saved again and again. Dropping what was overwritten keeps the list independent of the text.
            if (list is not null && list._length > (2 * slotCount) + 32)
            {
                int[] slots = new int[slotCount];
                CopyTo(list, slots);
                list = null;
                for (int i = 0; i < slots.Length; i++)
                {
                    list = slots[i] < 0 ? list : new SavedPosition(list, i, slots[i]);
                }
            }

            return new SavedPosition(list, slot, position);
        }

        public static void CopyTo(SavedPosition? list, Span<int> slots)
        {
            slots.Fill(-1);
            for (; list is not null; list = list._earlier)
            {
                slots[list._slot] = Math.Max(slots[list._slot], list._position);
            }
        }
    }
}
