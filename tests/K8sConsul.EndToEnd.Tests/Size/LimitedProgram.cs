using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>A real process under a memory limit, and what it has cost so far.</summary>
/// <param name="findProcessId">Returns null while it does not run.</param>
internal sealed partial class LimitedProgram(string name, int limitMebibytes, Func<int?> findProcessId, Func<string> readLog)
{
    [GeneratedRegex("out ?of ?memory|insufficient memory|making call.*lack of memory", RegexOptions.IgnoreCase)]
    public static partial Regex OutOfMemory { get; }

    public string Name => name;

    public int LimitMebibytes => limitMebibytes;

    public string LogTail => $"--- {name}\n{string.Join('\n', readLog().Split('\n').TakeLast(15))}";

    /// <summary>The memory that the kernel cannot take back.</summary>
    public double PrivateMebibytes => MebibytesOf("RssAnon:");

    /// <summary>The highest resident memory. It includes the pages of the program's file.</summary>
    public double PeakMebibytes => MebibytesOf("VmHWM:");

    /// <summary>Since its last start. The figures in /proc are multiples of 10 ms, which is more than most changes cost.</summary>
    public TimeSpan ProcessorTime
    {
        get
        {
            Span<long> time = stackalloc long[2];
            Assert.Equal(0, GetProcessorClock(ProcessId, out int clock));
            Assert.Equal(0, GetTime(clock, time));
            return TimeSpan.FromSeconds(time[0]) + TimeSpan.FromTicks(time[1] / TimeSpan.NanosecondsPerTick);
        }
    }

    private int ProcessId => findProcessId() ?? throw new InvalidOperationException($"{name} has exited\n{LogTail}");

    public void AssertRuns()
    {
        // Reading the log takes long, and this runs in every poll.
        if (findProcessId() is null)
        {
            Assert.Fail($"{name} has exited\n{LogTail}");
        }
    }

    /// <summary>A program may survive a failed allocation, so its log counts too.</summary>
    public void AssertHasRoom()
    {
        Assert.DoesNotMatch(OutOfMemory, readLog());
        Assert.InRange(PrivateMebibytes, 0, 0.9 * limitMebibytes);
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetProcessorClock(int processId, out int clock);

    /// <param name="time">A <c>timespec</c>: seconds and nanoseconds.</param>
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, Span<long> time);

    private double MebibytesOf(string field)
    {
        string line = File.ReadLines($"/proc/{ProcessId}/status").Single(one => one.StartsWith(field, StringComparison.Ordinal));
        return long.Parse(line[field.Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024.0;
    }
}
