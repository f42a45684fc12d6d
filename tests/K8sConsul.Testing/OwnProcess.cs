using System.Diagnostics;
using Xunit.v3;

namespace K8sConsul.Testing;

/// <summary>
/// Runs the body of a test in a new process, in which no other test runs, and gives it the figures of that process. The test must be in
/// tier Ci or Full. If the test knows the root of the objects that it measures, <see cref="ObjectGraph"/> is cheaper and exact.
/// </summary>
/// <remarks>The child process is the test program itself. It runs the same test method, which then executes the body.</remarks>
public sealed class OwnProcess
{
    /// <summary>Set only in the child process. It names the row of a theory that the child runs.</summary>
    private const string RowVariable = "OWN_PROCESS_ROW";

    /// <summary>The child prints this after the body. Its exit code would also be zero if it had found no test.</summary>
    private const string PassedLine = "The test has passed in its own process.";

    private const int SmallPoolThreads = 2;

    /// <summary>A bound for broken code. The longest bodies take several minutes.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromHours(1);

    /// <summary>The waits of the body cannot time out while all threads of the pool are blocked.</summary>
    private static readonly TimeSpan _smallPoolTimeout = 3 * Eventually.Timeout;

    private readonly bool _isFullTier;

    private OwnProcess(bool isFullTier) => _isFullTier = isFullTier;

    /// <summary>Only for tier Full, because the other tiers run beside a compiler.</summary>
    public TimeSpan CpuTime => _isFullTier
        ? Environment.CpuUsage.TotalTime
        : throw new InvalidOperationException("only a test of tier Full may read the CPU time");

    /// <summary>What all threads have allocated on the managed heap since the start.</summary>
    public long AllocatedBytes => GC.GetTotalAllocatedBytes(precise: true);

    public int Collections => GC.CollectionCount(0);

    public long PendingPoolItems => ThreadPool.PendingWorkItemCount;

    public int BusyPoolThreads
    {
        get
        {
            ThreadPool.GetAvailableThreads(out int available, out _);
            return PoolThreadsMax - available;
        }
    }

    private static int PoolThreadsMax
    {
        get
        {
            ThreadPool.GetMaxThreads(out int threads, out _);
            return threads;
        }
    }

    /// <summary>A test calls this once, and does nothing else. The output and the failure of the body become those of the test.</summary>
    public static Task RunAsync(Func<OwnProcess, Task> body) => RunAsync(body, hasSmallPool: false);

    /// <inheritdoc cref="RunAsync(Func{OwnProcess, Task})"/>
    public static Task RunAsync(Action body) => RunAsync(_ =>
    {
        body();
        return Task.CompletedTask;
    });

    /// <summary>The thread pool of the process has two threads, so the body times out if its waits block threads of the pool.</summary>
    public static Task RunWithSmallPoolAsync(Func<Task> body) => RunAsync(_ => body(), hasSmallPool: true);

    /// <summary>Runs full collections and finalizers, and returns the size of the managed objects that remain.</summary>
    public long MeasureLiveBytes()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return GC.GetTotalMemory(forceFullCollection: true);
    }

    private static async Task RunAsync(Func<OwnProcess, Task> body, bool hasSmallPool)
    {
        var test = (IXunitTest)TestContext.Current.Test!;
        IReadOnlyCollection<string> tiers = test.Traits.GetValueOrDefault(nameof(Tier)) ?? [];
        Assert.True(tiers.Count > 0, "a test that needs its own process belongs in tier Ci or Full");

        string row = $"({string.Join(", ", test.TestMethodArguments)})";
        string? selectedRow = Environment.GetEnvironmentVariable(RowVariable);
        if (selectedRow is null)
        {
            await RunChildAsync(StartInfoOf(test.TestMethod, row, hasSmallPool), hasSmallPool ? _smallPoolTimeout : _timeout);
        }
        else if (selectedRow == row)
        {
            Assert.True(!hasSmallPool || PoolThreadsMax == SmallPoolThreads, $"the pool may have {PoolThreadsMax} threads");
            await body(new OwnProcess(isFullTier: tiers.Contains(nameof(Tier.Full))));
            await Console.Out.WriteLineAsync(TestContext.Current.TestOutputHelper?.Output + PassedLine);
        }
    }

    private static ProcessStartInfo StartInfoOf(IXunitTestMethod method, string row, bool hasSmallPool)
    {
        Type type = method.TestClass.Class;
        string program = Path.ChangeExtension(type.Assembly.Location, OperatingSystem.IsWindows() ? "exe" : null);
        var start = new ProcessStartInfo(program, ["-noLogo", "-noColor", "-method", $"{type.FullName}.{method.MethodName}"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment[RowVariable] = row;

        // Otherwise the runtime compiles hot methods again in the background, which adds CPU time and native memory to a measurement.
        start.Environment["DOTNET_TieredCompilation"] = "0";
        if (hasSmallPool)
        {
            start.Environment["DOTNET_ThreadPool_ForceMinWorkerThreads"] = $"{SmallPoolThreads}";
            start.Environment["DOTNET_ThreadPool_ForceMaxWorkerThreads"] = $"{SmallPoolThreads}";
        }

        return start;
    }

    private static async Task RunChildAsync(ProcessStartInfo start, TimeSpan timeout)
    {
        using Process child = Process.Start(start) ?? throw new InvalidOperationException("cannot start " + start.FileName);
        Task<string[]> reading = Task.WhenAll(child.StandardOutput.ReadToEndAsync(), child.StandardError.ReadToEndAsync());
        Task exit = child.WaitForExitAsync().WaitAsync(timeout, TestContext.Current.CancellationToken);
        await exit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!exit.IsCompletedSuccessfully)
        {
            child.Kill(entireProcessTree: true);
        }

        string output = string.Concat(await reading.InTimeAsync());
        Assert.True(exit.IsCompletedSuccessfully, $"the test's process has not ended within {timeout}:\n{output}");
        Assert.True(
            child.ExitCode == 0 && output.Contains(PassedLine, StringComparison.Ordinal),
            $"the test has not passed in its own process, whose exit code is {child.ExitCode}:\n{output}");
        TestContext.Current.TestOutputHelper?.Write(output);
    }
}
