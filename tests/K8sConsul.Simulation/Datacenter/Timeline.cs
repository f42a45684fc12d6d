using System.Globalization;
using System.Runtime.ExceptionServices;
using K8sConsul.Simulation.Checking;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The one clock of a datacenter, and its events in their order.</summary>
/// <remarks>
/// Shells are written with async methods. Only an event completes a task, and its continuation then runs at once on the same thread, so a
/// run depends on nothing but its seed.
/// </remarks>
/// <param name="trace">Gets a line for everything that helps to understand a run; null for none.</param>
internal sealed class Timeline(TextWriter? trace)
{
    private readonly PriorityQueue<(Action Run, Process? Owner), (TimeSpan At, long Order)> _events = new();
    private long _order;
    private ExceptionDispatchInfo? _failure;

    public TimeSpan Now { get; private set; }

    public int EventCount { get; private set; }

    /// <param name="owner">The event is dropped if this process has ended by then.</param>
    public void After(TimeSpan delay, Action run, Process? owner = null) =>
        _events.Enqueue((run, owner), (delay > TimeSpan.Zero ? Now + delay : Now, _order++));

    public Task SleepAsync(TimeSpan delay, Process? owner = null)
    {
        var woken = new TaskCompletionSource();
        After(delay, woken.SetResult, owner);
        return woken.Task;
    }

    /// <summary>Lets a task run by itself. Its exception ends the run.</summary>
    public void Spawn(Task task) => _ = task.ContinueWith(
        failed => _failure ??= ExceptionDispatchInfo.Capture(failed.Exception!.InnerException!),
        CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    /// <summary>Runs events until the task has ended, and throws what it or any other task has thrown.</summary>
    public void Run(Task main)
    {
        Spawn(main);
        while (!main.IsCompleted && _events.TryDequeue(out (Action Run, Process? Owner) next, out (TimeSpan At, long) when))
        {
            Now = when.At;
            if (next.Owner is { } owner && owner.PausedUntil > Now)
            {
                After(owner.PausedUntil - Now, next.Run, owner);
            }
            else if (next.Owner is not { HasEnded: true })
            {
                EventCount++;
                next.Run();
            }

            _failure?.Throw();
        }

        _failure?.Throw();
        SimulationViolationException.Require(main.IsCompleted, $"nothing is left to happen");
    }

    public void Note(string who, FormattableString what) => trace?.WriteLine(
        string.Create(CultureInfo.InvariantCulture, $"{Now.TotalSeconds,8:0.000} {who,-6} {FormattableString.Invariant(what)}"));
}
