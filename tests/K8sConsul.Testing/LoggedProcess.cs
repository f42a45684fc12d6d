using System.Diagnostics;

namespace K8sConsul.Testing;

/// <summary>
/// A process that appends its output to a file, at no cost to the process that measures it. Disposal kills it.
/// Tests use <see cref="BackgroundProcess"/>.
/// </summary>
public sealed class LoggedProcess(string logPath, IEnumerable<string> command) : IDisposable
{
    private const string Redirect = "log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null";

    private readonly Process _process = Process.Start("/bin/sh", ["-c", Redirect, "sh", logPath, .. command]);

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public Task WaitForExitAsync(CancellationToken cancellationToken) => _process.WaitForExitAsync(cancellationToken);

    /// <summary>Sends SIGKILL, and waits for the exit.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }
}
