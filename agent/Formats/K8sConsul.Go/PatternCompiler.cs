using System.Diagnostics;

namespace K8sConsul.Go;

/// <summary>Lays out the instructions of a parsed pattern, in time and memory that are linear in the pattern's length.</summary>
internal sealed class PatternCompiler
{
    private readonly PatternInstruction[] _code;

    /// <summary>For each instruction, the product of the counted repeats around it.</summary>
    private readonly int[] _copies;

    private readonly Stack<(PatternNode Node, int Address, int Next, int Copies)> _pending = new();

    private PatternCompiler(int length)
    {
        _code = new PatternInstruction[length];
        _copies = new int[length];
    }

    public static PatternProgram Compile(PatternNode root)
    {
        var compiler = new PatternCompiler(root.Length + 1);
        compiler.Emit(root.Length, copies: 1, new() { Operation = PatternOperation.Match });
        compiler.Place(root, address: 0, next: root.Length, copies: 1);
        while (compiler._pending.TryPop(out (PatternNode Node, int Address, int Next, int Copies) part))
        {
            compiler.Expand(part.Node, part.Address, part.Next, part.Copies);
        }

        int joinCount = compiler.NumberJoins();
        compiler.PrepareSplits();
        return new PatternProgram(compiler._code, joinCount, stateCount: compiler._copies.Sum());
    }

    /// <summary>Reserves the addresses from <paramref name="address"/> on for a node, and returns where a path enters it.</summary>
    private int Place(PatternNode node, int address, int next, int copies)
    {
        if (node.Length == 0)
        {
            return next;
        }

        _pending.Push((node, address, next, copies));
        return address;
    }

    private void Expand(PatternNode node, int address, int next, int copies)
    {
        switch (node)
        {
            case PatternNode.Leaf leaf:
                int value = leaf.Operation == PatternOperation.FoldedRune ? CaseFolding.KeyOf(leaf.Rune) : leaf.Rune;
                Emit(address, copies, new() { Operation = leaf.Operation, Value = value, Class = leaf.Class, Next = (short)next });
                break;
            case PatternNode.Sequence sequence:
                int end = address + sequence.Length;
                for (int i = sequence.Items.Count - 1; i >= 0; i--)
                {
                    end -= sequence.Items[i].Length;
                    next = Place(sequence.Items[i], end, next, copies);
                }

                break;
            case PatternNode.Group group:
                ExpandGroup(group, address, next, copies);
                break;
            case PatternNode.Repeat repeat:
                ExpandRepeat(repeat, address, next, copies);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void ExpandGroup(PatternNode.Group group, int address, int next, int copies)
    {
        int end = address + group.Length;
        if (group.Number > 0)
        {
            end--;
            Emit(end, copies, new() { Operation = PatternOperation.Save, Value = (2 * group.Number) + 1, Next = (short)next });
            next = end;
        }

        // From the last alternative to the first: each earlier one follows a split between itself and the rest.
        end -= group.Alternatives[^1].Length;
        int rest = Place(group.Alternatives[^1], end, next, copies);
        for (int i = group.Alternatives.Count - 2; i >= 0; i--)
        {
            end -= group.Alternatives[i].Length + 1;
            EmitSplit(end, copies, Place(group.Alternatives[i], end + 1, next, copies), rest, isLazy: false);
            rest = end;
        }

        if (group.Number > 0)
        {
            Emit(address, copies, new() { Operation = PatternOperation.Save, Value = 2 * group.Number, Next = (short)rest });
        }
    }

    private void ExpandRepeat(PatternNode.Repeat repeat, int address, int next, int copies)
    {
        int last = address + repeat.Length - 1;
        if (repeat.Min == 0)
        {
            EmitSplit(address, copies, address + 1, next, repeat.IsLazy);
            address++;
        }

        if (repeat.Max == 1)
        {
            Place(repeat.Body, address, next, copies);
        }
        else if (repeat is { Min: 0, Max: < 0, Body.IsNullable: false })
        {
            Place(repeat.Body, address, address - 1, copies);
        }
        else if (repeat is { Min: <= 1, Max: < 0 })
        {
            // As in Go, x* is (x+)? if x can be empty, so that an empty iteration is preferred to none.
            EmitSplit(last, copies, Place(repeat.Body, address, last, copies), next, repeat.IsLazy);
        }
        else
        {
            int count = Math.Max(repeat.Min, repeat.Max);
            var body = (short)Place(repeat.Body, address + 1, last, copies * count);
            Emit(address, copies, new() { Operation = PatternOperation.BeginCount, Value = count, Next = body });
            Emit(last, copies * count, new()
            {
                Operation = PatternOperation.EndCount,
                Value = count,
                Min = (short)repeat.Min,
                Next = (short)next,
                Other = body,
                Options = (repeat.IsLazy ? RepeatOptions.Lazy : RepeatOptions.None)
                    | (repeat.Max < 0 ? RepeatOptions.Unbounded : RepeatOptions.None),
            });
        }
    }

    private void EmitSplit(int address, int copies, int enter, int skip, bool isLazy) => Emit(address, copies, new()
    {
        Operation = PatternOperation.Split,
        Next = (short)(isLazy ? skip : enter),
        Other = (short)(isLazy ? enter : skip),
    });

    private void Emit(int address, int copies, PatternInstruction instruction)
    {
        _code[address] = instruction;
        _copies[address] = copies;
    }

    /// <summary>A state with one predecessor is reached no more often than that one, so a search marks only the others.</summary>
    private int NumberJoins()
    {
        int[] arrivals = new int[_code.Length];
        arrivals[0] = 1;
        foreach (PatternInstruction instruction in _code.AsSpan(..^1))
        {
            // Several copies of a counted repeat leave to the same state.
            arrivals[instruction.Next] += instruction.Operation == PatternOperation.EndCount ? 2 : 1;
            if (instruction.Operation is PatternOperation.Split or PatternOperation.EndCount)
            {
                arrivals[instruction.Other]++;
            }
        }

        int count = 0;
        for (int address = 0; address < _code.Length; address++)
        {
            bool isJoin = arrivals[address] > 1;
            _code[address] = _code[address] with { Join = isJoin ? count : -1 };
            count += isJoin ? _copies[address] : 0;
        }

        return count;
    }

    /// <summary>Gives each split its mask, and marks the loops. Both let a search skip work, and change no result.</summary>
    private void PrepareSplits()
    {
        // A path that leads back to a lower address finds a full mask there, which excludes nothing.
        int[] masks = new int[_code.Length];
        Array.Fill(masks, -1);
        for (int address = _code.Length - 2; address >= 0; address--)
        {
            ref PatternInstruction instruction = ref _code[address];
            masks[address] = instruction.Operation switch
            {
                PatternOperation.Rune or PatternOperation.FoldedRune => 1 << (instruction.Value % 32),
                PatternOperation.Class => instruction.Class!.AsciiMask,
                PatternOperation.TextEnd => 0,
                PatternOperation.Split or PatternOperation.EndCount => masks[instruction.Next] | masks[instruction.Other],
                _ => masks[instruction.Next],
            };
            if (instruction.Operation == PatternOperation.Split)
            {
                bool isLoop = _code[instruction.Next].Reads && _code[instruction.Next].Next == address;
                instruction = instruction with
                {
                    Operation = isLoop ? PatternOperation.Loop : PatternOperation.Split,
                    Value = masks[instruction.Other],
                };
            }
        }
    }
}
