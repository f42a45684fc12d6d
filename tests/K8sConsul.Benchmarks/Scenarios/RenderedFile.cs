using System.Diagnostics;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>A file that somebody else replaces. The kernel tells of each replacement; nothing is polled.</summary>
internal sealed class RenderedFile : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly string _path;
    private readonly FileSystemWatcher _watcher;
    private readonly SemaphoreSlim _replaced = new(0);

    public RenderedFile(string path)
    {
        _path = path;
        _watcher = new FileSystemWatcher(Path.GetDirectoryName(path)!) { NotifyFilter = NotifyFilters.FileName };

        // On Linux, .NET reports a rename as a deletion and a creation if the kernel's two events are more than 2 ms apart.
        _watcher.Renamed += OnChange;
        _watcher.Created += OnChange;
        _watcher.EnableRaisingEvents = true;
    }

    public void WaitFor(string text)
    {
        long started = Stopwatch.GetTimestamp();
        while (!Holds(text))
        {
            TimeSpan left = WaitTimeout - Stopwatch.GetElapsedTime(started);
            if (left <= TimeSpan.Zero || !_replaced.Wait(left))
            {
                string what = Holds(text) ? $"holds '{text}', but no event told of that" : $"did not come to hold '{text}'";
                throw new BenchmarkException($"{_path} {what}");
            }
        }
    }

    public void Dispose()
    {
        _watcher.Dispose();
        _replaced.Dispose();
    }

    private bool Holds(string text) => File.Exists(_path) && File.ReadAllText(_path).Contains(text, StringComparison.Ordinal);

    private void OnChange(object sender, FileSystemEventArgs change)
    {
        if (change.FullPath == _path)
        {
            _replaced.Release();
        }
    }
}
