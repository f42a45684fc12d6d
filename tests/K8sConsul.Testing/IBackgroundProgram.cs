namespace K8sConsul.Testing;

/// <summary>A program that runs beside a test, as a process or within the test's own. Disposal ends it.</summary>
public interface IBackgroundProgram : IAsyncDisposable
{
    /// <summary>Standard output and standard error so far.</summary>
    string Log { get; }

    /// <summary>Polls a condition that this program brings about. Fails with the log on a timeout, or if the program exits.</summary>
    Task WaitUntilAsync(string what, Func<Task<bool>> condition);
}
