using System.Collections.Concurrent;
using System.Diagnostics;

namespace K8sConsul.Testing;

/// <summary>A process that runs beside a test. Its output is collected, and disposal kills it.</summary>
public sealed class BackgroundProcess : IBackgroundProgram
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;
    private bool _disposed;

    public BackgroundProcess(string program, IEnumerable<string> arguments)
        : this(new ProcessStartInfo(program, arguments))
    {
    }

    public BackgroundProcess(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.Environment["CHECKPOINT_DISABLE"] = "1"; // The update check of HashiCorp's programs.
        _process = Process.Start(start) ?? throw new InvalidOperationException("cannot start " + start.FileName);
        _process.OutputDataReceived += Collect;
        _process.ErrorDataReceived += Collect;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool HasExited => _disposed || _process.HasExited;

    public string Log => string.Concat(_lines);

    public Task WaitUntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(
        what,
        () => HasExited ? throw new InvalidOperationException($"{what}: {_process.StartInfo.FileName} exited\n{Log}") : condition(),
        () => Log);

    /// <param name="signal">A name such as <c>TERM</c>.</param>
    public async Task SignalAsync(string signal)
    {
        using Process kill = Process.Start("kill", ["-" + signal, $"{Id}"]);
        await kill.WaitForExitAsync();
    }

    /// <returns>The exit code.</returns>
    public async Task<int> WaitForExitAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Eventually.Timeout);
        return _process.ExitCode;
    }

    public Task KillAsync()
    {
        _process.Kill();
        return WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!HasExited)
        {
            await KillAsync();
        }

        _disposed = true;
        _process.Dispose();
    }

    private void Collect(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null)
        {
            _lines.Enqueue(line.Data + "\n");
        }
    }
}
