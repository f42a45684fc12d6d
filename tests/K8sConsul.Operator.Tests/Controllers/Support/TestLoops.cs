using K8sConsul.Loops;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Controllers.Tests.Support;

internal static class TestLoops
{
    /// <summary>Its clock stands still, so it restarts no loop, and a failure cannot go unnoticed by a test that needs the loop.</summary>
    public static LoopOwner Owner() => LoopOwner.Standalone(NullLogger.Instance, new FakeTimeProvider());

    /// <summary>Waits for the named loops, and then makes each running loop fail. It must be reported, and run again.</summary>
    /// <param name="time">The owner's clock.</param>
    /// <param name="whileDown">Gets the name of each loop while it waits for its restart.</param>
    public static async Task FailEachAsync(LoopOwner owner, ManualTime time, string[] expected, Func<string, Task>? whileDown = null)
    {
        await RunAsync(owner, expected);
        string[] names = [.. owner.Running.Where(static loop => !loop.EndsProcess).Select(static loop => loop.Name).Distinct()];
        foreach (string name in names)
        {
            await RunAsync(owner, names);

            // Several loops can have one name, and one of them may be restarted before another has even ended.
            int count = owner.Running.Count(loop => loop.Name == name);
            Assert.True(owner.Fail(name, new InvalidOperationException()), name);
            await Eventually.TrueAsync(() => owner.Down.Count(failure => failure.Name == name) == count, $"{name} is reported");
            await (whileDown?.Invoke(name) ?? Task.CompletedTask);
            await time.SkipPausesAsync(LoopOwner.Backoff.First, () => HasRestarted(name), $"{name} is restarted");
        }

        await RunAsync(owner, names);
        Assert.All(owner.Failures, static failure => Assert.IsType<InvalidOperationException>(failure.Cause));

        bool HasRestarted(string name) => owner.Down.Count == 0 && owner.Running.Any(loop => loop.Name == name);
    }

    private static Task RunAsync(LoopOwner owner, string[] names)
    {
        return Eventually.TrueAsync("all loops run", () => Task.FromResult(!Missing().Any()), () => string.Join(", ", Missing()));

        IEnumerable<string> Missing() => names.Except(owner.Running.Select(static loop => loop.Name));
    }
}
