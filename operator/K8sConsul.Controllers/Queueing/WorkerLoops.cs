using K8sConsul.Loops;

namespace K8sConsul.Controllers.Queueing;

public static class WorkerLoops
{
    /// <summary>Declares several equal loops that take their keys from one <see cref="WorkQueue{TKey}"/>.</summary>
    public static IEnumerable<Loop> Of(string subject, int count, Func<CancellationToken, Task> work) =>
        Enumerable.Repeat(new Loop($"worker for {subject}", work), count);
}
