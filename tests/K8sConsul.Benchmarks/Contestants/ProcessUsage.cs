using System.Globalization;
using System.Runtime.InteropServices;

namespace K8sConsul.Benchmarks.Contestants;

/// <summary>What the kernel counts for a process.</summary>
/// <param name="CpuMs">Since its start.</param>
/// <param name="ResidentMegabytes">All its pages in memory, those of program files too, which all processes of a machine share.</param>
/// <param name="PrivateMegabytes">Those without a file behind them: what one more process costs.</param>
internal readonly partial record struct ProcessUsage(double CpuMs, double ResidentMegabytes, double PrivateMegabytes)
{
    public static ProcessUsage Of(int processId)
    {
        string[] status = File.ReadAllLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{processId}/status"));
        return new ProcessUsage(
            CpuMsOf(processId), Megabytes(status, "VmRSS:"), Megabytes(status, "RssAnon:") + Megabytes(status, "RssShmem:"));
    }

    /// <summary>The PSS: resident memory, with each shared page divided by its users. The kernel walks all pages for it.</summary>
    public static double ProportionalMegabytesOf(int processId) =>
        Megabytes(File.ReadAllLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{processId}/smaps_rollup")), "Pss:");

    /// <summary>From the process's CPU clock. /proc counts in steps of 10 ms, which is what an idle server uses in five seconds.</summary>
    private static double CpuMsOf(int processId)
    {
        Span<long> timespec = stackalloc long[2];
        return GetCpuClock(processId, out int clock) == 0 && GetTime(clock, timespec) == 0
            ? (timespec[0] * 1e3) + (timespec[1] / 1e6)
            : throw new BenchmarkException(string.Create(CultureInfo.InvariantCulture, $"process {processId} has exited"));
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetCpuClock(int processId, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, Span<long> timespec);

    private static double Megabytes(string[] status, string name)
    {
        string line = status.First(l => l.StartsWith(name, StringComparison.Ordinal));
        return double.Parse(line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) / 1024;
    }
}
