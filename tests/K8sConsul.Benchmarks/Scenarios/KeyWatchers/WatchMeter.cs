using System.Diagnostics;
using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios.KeyWatchers;

/// <summary>Measures what one changed key costs a server: the write, the responses to its watchers, and their next requests.</summary>
internal static class WatchMeter
{
    public const int Watchers = 100;
    public const int ValueBytes = 64;

    /// <summary>A slow program gets fewer changes, so that the run ends.</summary>
    private const double BudgetMs = 5000;

    private const int ChangesMin = 3;

    /// <summary>A server that uses less than this share of a core has nothing left to do.</summary>
    private const double IdleShare = 0.05;

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan _idleTimeout = TimeSpan.FromSeconds(60);

    /// <summary>A key's first value, in base64. It is random, because equal values would make compression unusually cheap.</summary>
    public static string ValueOf(int key)
    {
        byte[] value = new byte[ValueBytes];
        new Random(key).NextBytes(value);
        return Convert.ToBase64String(value);
    }

    public static Row CpuRow(string name) => new(name + "-cpu", "CPU ms/change", MoreIsBetter: false);

    public static Row BytesRow(string name) => new(name + "-bytes", "kB/change", MoreIsBetter: false);

    /// <summary>Adds the median of the CPU time, and the mean of the bytes. An unmeasured change comes first.</summary>
    public static void Measure(IWatchedStore store, string name, BenchmarkOptions options, Sink sink)
    {
        AwaitIdle(store);
        Change(store, 0);
        long bytesBefore = SocketCounters.BytesSentFrom(store.Address);
        var costs = new List<double>();
        while (costs.Count < ChangesMin || (costs.Count < (options.IsQuick ? 5 : 51) && costs.Sum() < BudgetMs))
        {
            double before = store.CpuMs;
            Change(store, costs.Count + 1);
            costs.Add(store.CpuMs - before);
        }

        sink.Add(CpuRow(name), costs.Order().ElementAt(costs.Count / 2));
        sink.Add(BytesRow(name), (SocketCounters.BytesSentFrom(store.Address) - bytesBefore) / 1000.0 / costs.Count);
    }

    private static void Change(IWatchedStore store, int number)
    {
        store.ChangeAsync(number).GetAwaiter().GetResult();
        AwaitIdle(store);
    }

    private static void AwaitIdle(IWatchedStore store)
    {
        long started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < _idleTimeout)
        {
            double before = store.CpuMs;
            Thread.Sleep(_pause);
            if (store.CpuMs - before <= _pause.TotalMilliseconds * IdleShare)
            {
                return;
            }
        }

        throw new BenchmarkException("the server does not become idle while its watchers wait");
    }
}
