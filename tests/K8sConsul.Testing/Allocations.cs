namespace K8sConsul.Testing;

/// <summary>Measures small allocations of the current thread.</summary>
public static class Allocations
{
    /// <summary>
    /// The bytes of the cheapest of several runs. A background collection, which any other test can cause, adds up to 8 kB to the
    /// thread's count, and the runtime allocates when it optimises a method. What the code itself allocates is in every run.
    /// </summary>
    public static long Of(Action action, int runsMax = 10)
    {
        long least = long.MaxValue;
        for (int run = 0; run < runsMax && least > 0; run++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            action();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return least;
    }
}
