using System.ComponentModel;
using System.Diagnostics;

namespace K8sConsul.Benchmarks.Contestants;

/// <summary>A program other than an agent, which runs until it is disposed.</summary>
internal sealed class ChildProcess : IDisposable
{
    private readonly Process _process;

    public ChildProcess(string program, params string[] arguments)
    {
        try
        {
            _process = Process.Start(new ProcessStartInfo(program, arguments) { UseShellExecute = false, RedirectStandardOutput = true })!;
        }
        catch (Win32Exception failure)
        {
            throw new BenchmarkException(failure.Message);
        }

        // Standard output is for the table. Errors stay visible.
        _process.BeginOutputReadLine();
    }

    public int Id => _process.Id;

    public ProcessUsage Usage => ProcessUsage.Of(_process.Id);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
