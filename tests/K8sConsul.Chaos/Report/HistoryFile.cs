using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Load;

namespace K8sConsul.Chaos.Report;

/// <summary>Every operation on a line.</summary>
internal static class HistoryFile
{
    /// <summary>The operations on keys, by the time of their call.</summary>
    public static async Task WriteAsync(string path, Recorder recorder)
    {
        await using var file = new StreamWriter(path);
        foreach ((ReadMode mode, Histories.Operation operation) in Enum.GetValues<ReadMode>()
            .SelectMany(mode => (mode == ReadMode.None ? recorder.Writes : recorder.Reads(mode)).Select(o => (mode, o)))
            .OrderBy(o => o.o.Invoked))
        {
            await file.WriteLineAsync($"{mode,-10} {operation}");
        }
    }

    /// <summary>The transactions of each writer, and the responses to each watcher.</summary>
    public static Task WriteWatchesAsync(string path, Workload load)
    {
        IEnumerable<string> transactions = load.Writers.SelectMany(writer => writer.Transactions.Select(t => $"{writer.Subject.Name} {t}"));
        IEnumerable<WatchHistory> watches = load.Watchers.Select(watcher => watcher.History);
        IEnumerable<string> responses = watches.SelectMany(watch => watch.Observations.Select(seen => $"{watch.Name} {seen}"));
        return File.WriteAllLinesAsync(path, transactions.Concat(responses), CancellationToken.None);
    }
}
