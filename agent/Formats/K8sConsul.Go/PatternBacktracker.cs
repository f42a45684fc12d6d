using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace K8sConsul.Go;

/// <summary>
/// Searches depth first, and never tries a state twice at one position, so the time is linear in the text. It is faster than
/// <see cref="PatternPikeVm"/>, but its memory grows with the text.
/// </summary>
internal ref struct PatternBacktracker
{
    private readonly ReadOnlySpan<PatternInstruction> _code;
    private readonly ReadOnlySpan<char> _text;
    private readonly Span<int> _slots;
    private readonly int _joinCount;

    /// <summary>The first position that <see cref="_visited"/> covers.</summary>
    private readonly int _origin;

    private readonly VisitedSet _visited;
    private PooledStack<Choice> _choices;
    private long _steps;

    private PatternBacktracker(
        PatternProgram program, ReadOnlySpan<char> text, int origin, Span<int> slots, Span<ulong> zeros, Span<Choice> choices)
    {
        _code = program.Code;
        _text = text;
        _slots = slots;
        _joinCount = program.JoinCount;
        _origin = origin;
        _visited = new VisitedSet(zeros, program.JoinCount * (text.Length - origin + 1));
        _choices = new PooledStack<Choice>(choices);
    }

    /// <inheritdoc cref="PatternProgram.Search"/>
    public static bool Search(PatternProgram program, ReadOnlySpan<char> text, int start, Span<int> slots, out long steps)
    {
        steps = 0;
        int begin = program.NextStart(text, start);
        if (begin < 0)
        {
            return false;
        }

        slots.Fill(-1);
        var search = new PatternBacktracker(program, text, begin, slots, stackalloc ulong[8], stackalloc Choice[16]);
        int end = -1;
        while (begin >= 0 && (end = search.MatchAt(begin)) < 0)
        {
            SearchedText.Read(text, ref begin);
            begin = program.NextStart(text, begin);
        }

        search._visited.Dispose();
        search._choices.Dispose();
        steps = search._steps;
        if (end >= 0 && !slots.IsEmpty)
        {
            slots[0] = begin;
            slots[1] = end;
        }

        return end >= 0;
    }

    /// <summary>Returns the end of the preferred match that begins at a position, or -1.</summary>
    private int MatchAt(int position)
    {
        ReadOnlySpan<PatternInstruction> code = _code;
        ReadOnlySpan<char> text = _text;
        int address = 0;
        int copy = 0;
        while (true)
        {
            ref readonly PatternInstruction instruction = ref code[address];
            address = instruction.Next;
            bool continues = Visit(instruction, copy, position);
            if (continues)
            {
                switch (instruction.Operation)
                {
                    case PatternOperation.Rune or PatternOperation.FoldedRune or PatternOperation.Class:
                        continues = instruction.Accepts(SearchedText.Read(text, ref position));
                        break;
                    case PatternOperation.Split:
                        KeepOther(instruction, copy, position);
                        break;
                    case PatternOperation.Loop:
                        RunLoop(instruction, copy, position);
                        continues = false;
                        break;
                    case PatternOperation.Save:
                        Save(instruction.Value, position);
                        break;
                    case PatternOperation.BeginCount:
                        copy *= instruction.Value;
                        break;
                    case PatternOperation.EndCount:
                        ((address, copy), PatternState second) = instruction.AfterIteration(copy);
                        if (second.Address >= 0)
                        {
                            _choices.Push(new Choice(second.Address, second.Copy, position));
                        }

                        break;
                    case PatternOperation.Match:
                        return position;
                    default:
                        continues = instruction.HoldsAt(text, position);
                        break;
                }
            }

            while (!continues)
            {
                if (_choices.Count == 0)
                {
                    return -1;
                }

                (address, copy, position) = _choices.Pop();
                continues = address >= 0;
                if (!continues)
                {
                    _slots[~address] = position;
                }
            }
        }
    }

    /// <summary>Reads as far as the loop's body matches, and keeps each position at which the loop could be left.</summary>
    private void RunLoop(in PatternInstruction loop, int copy, int position)
    {
        ReadOnlySpan<char> text = _text;
        ref readonly PatternInstruction body = ref _code[loop.Next];
        do
        {
            KeepOther(loop, copy, position);
        }
        while (Visit(body, copy, position) && body.Accepts(SearchedText.Read(text, ref position)) && Visit(loop, copy, position));
    }

    /// <summary>Returns false if the search has been in this state at this position before.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Visit(in PatternInstruction instruction, int copy, int position)
    {
        _steps++;
        return instruction.Join < 0 || _visited.Add(((position - _origin) * _joinCount) + instruction.Join + copy);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void KeepOther(in PatternInstruction split, int copy, int position)
    {
        if (split.MayTakeOther(_text, position))
        {
            _choices.Push(new Choice(split.Other, copy, position));
        }
    }

    private void Save(int slot, int position)
    {
        if (!_slots.IsEmpty)
        {
            _choices.Push(new Choice(~slot, Copy: 0, _slots[slot]));
            _slots[slot] = position;
        }
    }

    /// <summary>A path to try later. A negative address is the complement of a slot, which gets its former position back.</summary>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Choice(int Address, int Copy, int Position);
}
