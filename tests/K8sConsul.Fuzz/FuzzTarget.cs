namespace K8sConsul.Fuzz;

/// <summary>A parser under test.</summary>
/// <param name="Name">Selects the target on the command line.</param>
/// <param name="Run">Parses one input. It catches the parser's documented exception; any exception that leaves it is a find.</param>
/// <param name="Seeds">The inputs that the fuzzer starts from.</param>
internal sealed record FuzzTarget(string Name, Action<byte[]> Run, Func<IEnumerable<byte[]>> Seeds)
{
    /// <summary>A tree of objects costs some hundred bytes for each byte of input. A length that was trusted costs far more.</summary>
    public long AllocationPerInputByte { get; init; } = 1024;

    /// <summary>What the target may allocate for an input of any size, in bytes.</summary>
    public long FixedAllocation { get; init; } = 1024 * 1024;

    /// <summary>Runs the target, and fails if it allocates out of proportion to the input.</summary>
    public void Check(byte[] input)
    {
        long limit = FixedAllocation + (AllocationPerInputByte * input.Length);
        if (MeasureAllocation(input) <= limit)
        {
            return;
        }

        // The first run of a code path also pays for static tables and pools, so only the second one counts.
        long allocated = MeasureAllocation(input);
        Require.That(allocated <= limit, $"{input.Length} bytes of input allocated {allocated} bytes; the limit is {limit}");
    }

    private long MeasureAllocation(byte[] input)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        Run(input);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
