namespace K8sConsul.Testing;

/// <summary>Measures small allocations of the current thread.</summary>
public static class Allocations
{
    private const int RunsMax = 10;

    /// <summary>
    /// The bytes of the cheapest of several runs. A background collection, which any other test can cause, adds up to 8 kB to the
    /// thread's count. What the code itself allocates is in every run.
    /// </summary>
    public static long Of(Action action)
    {
        long least = long.MaxValue;
        for (int run = 0; run < RunsMax && least > 0; run++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            action();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return least;
    }
}
