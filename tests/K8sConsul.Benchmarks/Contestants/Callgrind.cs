using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.Benchmarks.Contestants;

/// <summary>Counts a program's instructions outside the kernel with Valgrind, because virtual machines often lack counters.</summary>
internal sealed class Callgrind(string directory)
{
    private const string Total = "totals:";

    private readonly string _output = Path.Combine(directory, "callgrind.out");
    private readonly string _pipeOption = "--vgdb-prefix=" + Path.Combine(directory, "vgdb");

    /// <summary>What precedes the program's command. The heap limit keeps .NET from reserving more addresses than Valgrind has.</summary>
    public string[] Launcher =>
    [
        "DOTNET_GCHeapHardLimit=0x20000000", "valgrind", "--quiet", "--tool=callgrind", "--trace-children=yes", "--fair-sched=yes",
        "--callgrind-out-file=" + _output, _pipeOption,
    ];

    public void StartCount(ChildProcess program) => Send(program, "zero");

    public void EndCount(ChildProcess program) => Send(program, "dump");

    /// <returns>The instructions between <see cref="StartCount"/> and <see cref="EndCount"/>.</returns>
    public long ReadCount()
    {
        string line = File.ReadLines(_output + ".1").Last(static text => text.StartsWith(Total, StringComparison.Ordinal));
        return long.Parse(line.AsSpan(Total.Length), CultureInfo.InvariantCulture);
    }

    private void Send(ChildProcess program, string command)
    {
        string process = string.Create(CultureInfo.InvariantCulture, $"--pid={program.Id}");
        var start = new ProcessStartInfo("vgdb", [_pipeOption, process, command]) { RedirectStandardError = true, UseShellExecute = false };
        using Process vgdb = Process.Start(start)!;
        string errors = vgdb.StandardError.ReadToEnd();
        vgdb.WaitForExit();
        if (vgdb.ExitCode != 0)
        {
            throw new BenchmarkException($"vgdb {command} has failed: {errors}");
        }
    }
}
