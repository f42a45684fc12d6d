using K8sConsul.Contracts.Watches;
using K8sConsul.Go;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.TemplateRunner.Dependencies;
using Microsoft.Extensions.Logging;

namespace K8sConsul.TemplateRunner.Watching;

/// <summary>
/// A watcher for each dependency: an asynchronous loop of blocking queries, which costs a connection and no thread. What they learn
/// waits here until it is taken; of one dependency only the latest.
/// </summary>
internal sealed partial class WatcherSet : IAsyncDisposable
{
    private readonly IDependencySource _source;
    private readonly WatchSettings _settings;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Action _onNews;
    private readonly Action<string> _onFailure;

    // Guards the maps: watchers offer from any thread while the runner's loop starts, stops and takes.
    private readonly Lock _gate = new();
    private readonly Dictionary<Dependency, Watch> _watches = [];
    private readonly Dictionary<Dependency, DependencyData> _news = [];

    /// <summary>Stopped ones that may still run for a moment.</summary>
    private readonly HashSet<Watch> _ending = [];

    /// <param name="source">Where data comes from.</param>
    /// <param name="settings">How it is asked for.</param>
    /// <param name="time">For pauses.</param>
    /// <param name="logger">Failures and retries.</param>
    /// <param name="onNews">There is something to take, and before there was nothing. Called from any thread.</param>
    /// <param name="onFailure">A dependency was given up, and with it the run; the text says which and why. Called from any thread.</param>
    public WatcherSet(
        IDependencySource source, WatchSettings settings, TimeProvider time, ILogger logger, Action onNews, Action<string> onFailure)
    {
        _source = source;
        _settings = settings;
        _time = time;
        _logger = logger;
        _onNews = onNews;
        _onFailure = onFailure;
    }

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _watches.Count;
            }
        }
    }

    /// <summary>Begins to ask. A dependency that is watched already stays as it is.</summary>
    public void Start(Dependency dependency)
    {
        lock (_gate)
        {
            if (!_watches.ContainsKey(dependency))
            {
                var watch = new Watch();
                _watches.Add(dependency, watch);
                watch.Running = RunAsync(dependency, watch);
            }
        }
    }

    /// <summary>What was answered will not do: only for <see cref="WatchSettings.IsOnce"/>, others ask again by themselves.</summary>
    public void AskAgain(Dependency dependency)
    {
        lock (_gate)
        {
            // What nobody has looked at yet may do.
            if (!_news.ContainsKey(dependency) && _watches.TryGetValue(dependency, out Watch? watch))
            {
                watch.Wanted.TrySetResult();
            }
        }
    }

    /// <summary>Ends the watcher, and drops what it has learnt.</summary>
    public void Stop(Dependency dependency)
    {
        Watch? watch;
        lock (_gate)
        {
            _news.Remove(dependency);
            if (!_watches.Remove(dependency, out watch))
            {
                return;
            }

            _ending.RemoveWhere(static ended => ended.Running.IsCompleted);
            _ending.Add(watch);
        }

        watch.Cancel();
    }

    /// <summary>Everything new since the last time, in no order.</summary>
    public IReadOnlyList<KeyValuePair<Dependency, DependencyData>> Take()
    {
        lock (_gate)
        {
            KeyValuePair<Dependency, DependencyData>[] news = [.. _news];
            _news.Clear();
            return news;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Watch[] watches;
        lock (_gate)
        {
            watches = [.. _watches.Values, .. _ending];
            _watches.Clear();
            _ending.Clear();
            _news.Clear();
        }

        foreach (Watch watch in watches)
        {
            watch.Cancel();
        }

        foreach (Watch watch in watches)
        {
            await watch.Running.ConfigureAwait(false);
        }
    }

    /// <summary>Never fails: what is not a cancellation is told as a failure.</summary>
    private async Task RunAsync(Dependency dependency, Watch watch)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await WatchAsync(dependency, watch).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (watch.Stop.IsCancellationRequested)
        {
            // Stopped.
        }
        catch (Exception failure)
        {
            LogBroken(_logger, dependency, dependency.IsHidden ? null : failure);
            Fail(dependency, Describe(dependency, failure));
        }
    }

    private async Task WatchAsync(Dependency dependency, Watch watch)
    {
        IDependencyFetcher fetcher = _source.Open(dependency);
        bool staleAllowed = _settings.MaxStale > TimeSpan.Zero;
        bool askStale = staleAllowed;
        ulong index = 0;
        int failures = 0;
        var results = new ChangeDetector<DependencyData>(DataCodec.ContentOf);
        bool isAbsenceTold = false;
        while (true)
        {
            FetchAnswer answer;
            try
            {
                var request = new FetchRequest(index, askStale, Count) { IsOnce = _settings.IsOnce };
                answer = await fetcher.FetchAsync(request, watch.Stop).ConfigureAwait(false);
            }
            catch (DependencyFailedException failure)
            {
                if (RetryRule.Next(dependency.IsVault ? _settings.VaultRetry : _settings.Retry, failures) is not { } pause)
                {
                    Fail(dependency, $"{Describe(dependency, failure)} (exceeded maximum retries)");
                    return;
                }

                failures++;
                LogRetry(_logger, dependency, Describe(dependency, failure), failures, GoDuration.Format(pause));
                await Task.Delay(pause, _time, watch.Stop).ConfigureAwait(false);
                continue;
            }

            failures = 0;
            if (askStale && answer.LastContact > _settings.MaxStale)
            {
                // Too old to show: the same once more, from the leader.
                askStale = false;
                continue;
            }

            askStale = staleAllowed;
            if (answer.Index < index)
            {
                // The servers were restored or replaced: what they count is new.
                index = 0;
                continue;
            }

            index = answer.Index;
            if (answer.Data is null && _settings.FailOnAbsentKey)
            {
                Fail(dependency, "lookup error");
                return;
            }

            if (answer.Data is null && !results.HasResult && !isAbsenceTold)
            {
                isAbsenceTold = true;
                LogAbsent(_logger, dependency);
            }

            if (answer.Data is not null && results.Compare(index, answer.Data, answer.IsReset) is not ResultChange.None and var change)
            {
                if (change == ResultChange.Shortened)
                {
                    LogShortened(_logger, dependency, WatchChange.ShortenedWarning);
                }

                Offer(dependency, watch, answer.Data);
                if (_settings.IsOnce)
                {
                    await watch.Wanted.Task.WaitAsync(watch.Stop).ConfigureAwait(false);
                }
            }

            await Task.Delay(
                WatchSettings.SpacingMin + (WatchSettings.SpacingJitter * _settings.Random()), _time, watch.Stop).ConfigureAwait(false);
        }
    }

    private void Offer(Dependency dependency, Watch watch, DependencyData data)
    {
        bool first;
        lock (_gate)
        {
            // One that was stopped meanwhile, and perhaps followed by another, must not speak for it.
            if (!_watches.TryGetValue(dependency, out Watch? current) || current != watch)
            {
                return;
            }

            // Before anybody can see the data and want other.
            watch.Wanted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            first = _news.Count == 0;
            _news[dependency] = data;
        }

        LogReceived(_logger, dependency);
        if (first)
        {
            _onNews();
        }
    }

    /// <summary>An error may quote the request in any encoding, so none of its text is shown for a hidden dependency.</summary>
    private static string Describe(Dependency dependency, Exception failure)
    {
        if (!dependency.IsHidden)
        {
            return failure.Message;
        }

        string summary = failure switch
        {
            DependencyFailedException { StatusCode: > 0 and var status } => FormattableString.Invariant($"response code {status}"),
            DependencyFailedException => "the data is not available",
            _ => failure.GetType().Name,
        };
        return summary + " (the details are hidden, because the name may come from a secret)";
    }

    private void Fail(Dependency dependency, string reason)
    {
        _onFailure($"{dependency}: {reason}");
    }

    [LoggerMessage(8801, LogLevel.Warning, "(view) {Dependency}: {Error} (retry attempt {Attempt} after \"{Pause}\")")]
    private static partial void LogRetry(ILogger logger, Dependency dependency, string error, int attempt, string pause);

    [LoggerMessage(8802, LogLevel.Debug, "(view) {Dependency}: received data")]
    private static partial void LogReceived(ILogger logger, Dependency dependency);

    [LoggerMessage(8804, LogLevel.Warning, "(view) {Dependency}: does not exist yet, and the templates that use it wait for it")]
    private static partial void LogAbsent(ILogger logger, Dependency dependency);

    [LoggerMessage(8805, LogLevel.Warning, "(view) {Dependency}: {Warning}")]
    private static partial void LogShortened(ILogger logger, Dependency dependency, string warning);

    [LoggerMessage(8803, LogLevel.Error, "(view) {Dependency}: the watcher is broken")]
    private static partial void LogBroken(ILogger logger, Dependency dependency, Exception? error);

    private sealed class Watch
    {
        // Never disposed: it has no timer, and it is cancelled outside the lock, possibly while the set is being disposed.
        private readonly CancellationTokenSource _stop = new();

        public Watch()
        {
            Stop = _stop.Token;
        }

        public CancellationToken Stop { get; }

        public Task Running { get; set; } = Task.CompletedTask;

        /// <summary>Done when the last data offered will not do. Replaced under the set's gate.</summary>
        public TaskCompletionSource Wanted { get; set; } = new();

        public void Cancel()
        {
            _stop.Cancel();
        }
    }
}
