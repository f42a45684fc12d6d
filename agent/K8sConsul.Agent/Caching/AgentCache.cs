using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Api.Tokens;
using K8sConsul.Loops;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Caching;

/// <summary>
/// Calls with <c>?cached</c>: however many ask an agent the same, the cluster is asked once, and answers come from memory. A question
/// is kept fresh by a blocking query as long as anybody asks it; the list of datacenters and what prepared queries find, which cannot be waited for,
/// are asked for again when they are too old for a caller.
/// </summary>
internal sealed partial class AgentCache : IClusterApi, IAgentPart, IAsyncDisposable
{
    private const string Datacenters = "/v1/catalog/datacenters";
    private const int Forbidden = 403;

    private static readonly string[] _kept =
    [
        "/v1/catalog/service/", "/v1/catalog/connect/", "/v1/health/service/", "/v1/health/connect/", "/v1/health/ingress/",
        "/v1/discovery-chain/",
    ];

    /// <summary>Of the blocking query that keeps an entry fresh.</summary>
    private static readonly TimeSpan _fetchWait = TimeSpan.FromMinutes(10);

    /// <summary>An entry from a server without a leader ages, so it is fetched again soon, perhaps from another server.</summary>
    private static readonly TimeSpan _fetchWaitWithoutLeader = TimeSpan.FromSeconds(10);

    /// <summary>A fetch that took this long has blocked at the server.</summary>
    private static readonly TimeSpan _blockedMin = TimeSpan.FromSeconds(1);

    private readonly IClusterApi _cluster;
    private readonly ITokenResolver _tokens;
    private readonly CacheMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly Func<TimeSpan, TimeSpan> _jitter;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, CacheEntry> _entries = new(StringComparer.Ordinal);
    private readonly LeaderContact _contact;
    private volatile CacheOptions _options;
    private Task _checkingContact = Task.CompletedTask;

    /// <summary>The sum of <see cref="CacheEntry.QuestionBytes"/>.</summary>
    private long _questionBytes;

    /// <param name="cluster">Answers what is not in the cache.</param>
    /// <param name="tokens">An entry is served only while its token has the rights that it was fetched with.</param>
    /// <param name="options">Bounds.</param>
    /// <param name="metrics">Counts.</param>
    /// <param name="time">The clock.</param>
    /// <param name="jitter">Of a time, a part of it by chance.</param>
    /// <param name="logger">For what should not happen.</param>
    public AgentCache(
        IClusterApi cluster,
        ITokenResolver tokens,
        CacheOptions options,
        CacheMetrics metrics,
        TimeProvider time,
        Func<TimeSpan, TimeSpan> jitter,
        ILogger logger)
    {
        _cluster = cluster;
        _tokens = tokens;
        _options = options;
        _metrics = metrics;
        _time = time;
        _jitter = jitter;
        _logger = logger;
        _contact = new LeaderContact(cluster, time);
        Loops = LoopOwner.Standalone(logger, time);
    }

    public LoopOwner Loops { get; init; }

    /// <summary>Admits the large results while they are encoded.</summary>
    public required MemoryBudget Memory { get; init; }

    public string Name => "cache";

    /// <summary>Questions that have an entry.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _entries.Count;
            }
        }
    }

    /// <summary>Entries go on, by the new bounds from their next fetch.</summary>
    public void Reconfigure(CacheOptions options)
    {
        _options = options;
    }

    /// <summary>Drops all entries. Readers that wait for one fetch it anew.</summary>
    public void Clear() => Evict(() => [.. _entries]);

    /// <summary>What <see cref="DropUnread"/> would free.</summary>
    public long UnreadBytes()
    {
        lock (_gate)
        {
            return CacheSize.Unread(_entries)
                .DistinctBy(static one => one.Value.Answer!.BodyIdentity)
                .Sum(static one => (long)one.Value.SizeBytes);
        }
    }

    /// <summary>Gives memory back. An entry that a caller waits on stays, because that caller would fetch it again at once.</summary>
    public void DropUnread() => Evict(() => [.. CacheSize.Unread(_entries)]);

    public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Method != "GET" || !request.Query.Has("cached"))
        {
            return _cluster.InvokeAsync(request, cancellationToken);
        }

        bool isKept = IsKept(request.Path);
        return (isKept || request.Path == Datacenters || IsExecution(request.Path)) && HasRoomForQuestion(request)
            ? ReadAsync(request, isKept, cancellationToken)
            : _cluster.InvokeAsync(request, cancellationToken);
    }

    /// <summary>Entries are made by the first questions.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _checkingContact = Loops.RunAsync(new Loop("cache contact", stop => _contact.RunAsync(SourceOfAnyEntry, stop)), _stopping.Token);
        return Task.CompletedTask;
    }

    public Task StopAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        CacheEntry[] entries;
        lock (_gate)
        {
            entries = [.. _entries.Values];
        }

        await Task.WhenAll(entries.Select(static entry => entry.Fetching).Append(_checkingContact)).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private ApiSource? SourceOfAnyEntry()
    {
        lock (_gate)
        {
            return _entries.Values.FirstOrDefault()?.Question.Source;
        }
    }

    private bool HasRoomForQuestion(ApiRequest request)
    {
        if (LongQuestions.IsFree(request))
        {
            return true;
        }

        string key = CacheKey.Of(request);
        long usedBytes;
        lock (_gate)
        {
            if (_entries.ContainsKey(key))
            {
                return true;
            }

            usedBytes = _questionBytes;
        }

        return LongQuestions.Fits(LongQuestions.CountedBytes(request), usedBytes, _options.LongQuestionBytesMax);
    }

    private static bool IsKept(string path)
    {
        return path is "/v1/catalog/services" or "/v1/connect/intentions/match" or MeshCatalogPaths.MeshGateways
            || Array.Exists(_kept, start => path.Length > start.Length && path.StartsWith(start, StringComparison.Ordinal));
    }

    private static bool IsExecution(string path) =>
        path.StartsWith("/v1/query/", StringComparison.Ordinal) && path.EndsWith("/execute", StringComparison.Ordinal);

    private async ValueTask<ApiResponse> ReadAsync(ApiRequest request, bool isKept, CancellationToken cancellationToken)
    {
        ReadOptions options;
        try
        {
            options = ReadOptions.Parse(request);
        }
        catch (ApiRefusedException)
        {
            // The endpoint refuses it in the same words, with the headers that belong to them.
            return await _cluster.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        }

        CachedRead read = isKept
            ? await ReadKeptAsync(request, options, cancellationToken).ConfigureAwait(false)
            : await ReadAgedAsync(request, CacheControl.Parse(request), cancellationToken).ConfigureAwait(false);
        if (read.Answer.IsTooLarge)
        {
            // Without the cache it is streamed, which takes little memory.
            return await _cluster.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        }

        ApiResponse response = read.Answer.ToResponse(
            options.Consistency == Consistency.Stale ? "stale" : "leader", unconfirmedAge: isKept ? read.Age : TimeSpan.Zero);
        if (!read.Answer.IsGood)
        {
            return response;
        }

        return read.IsHit
            ? response.WithHeader("X-Cache", "HIT").WithHeader("Age", ((long)read.Age.TotalSeconds).ToString(CultureInfo.InvariantCulture))
            : response.WithHeader("X-Cache", "MISS");
    }

    private async ValueTask<CachedRead> ReadKeptAsync(ApiRequest request, ReadOptions options, CancellationToken cancellationToken)
    {
        request.BeginWait(_time);
        while (true)
        {
            (CacheEntry entry, bool isNew) = await FindAuthorizedAsync(request, isKept: true, cancellationToken).ConfigureAwait(false);
            TimeSpan wait = _options.Limits.WaitOf(request);
            if (await entry.ReadAsync(isNew, options.MinIndex, wait, cancellationToken).ConfigureAwait(false) is { } read)
            {
                return read;
            }
        }
    }

    private async ValueTask<CachedRead> ReadAgedAsync(ApiRequest request, CacheControl control, CancellationToken cancellationToken)
    {
        while (true)
        {
            (CacheEntry entry, _) = await FindAuthorizedAsync(request, isKept: false, cancellationToken).ConfigureAwait(false);
            (CachedAnswer? kept, TimeSpan age) = entry.Peek();
            if (kept is not null && (control.MaxAge is not { } maxAge || (maxAge > TimeSpan.Zero && age <= maxAge)))
            {
                return new CachedRead(kept, IsHit: true, age);
            }

            Task<CachedAnswer?> next = entry.NextAsync(out bool isFirst);
            if (isFirst)
            {
                entry.Fetching = FetchOnceAsync(entry);
            }

            if (await entry.WaitAsync(next, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false) is { } answer)
            {
                if (answer.Status == Forbidden)
                {
                    Forget(CacheKey.Of(request), entry);
                    kept = null;
                }

                return !answer.IsGood && kept is not null && age <= control.StaleIfError
                    ? new CachedRead(kept, IsHit: true, age)
                    : new CachedRead(answer, IsHit: false, TimeSpan.Zero);
            }
        }
    }

    /// <summary>Replaces an entry that was fetched with other rights than its token has now.</summary>
    private async ValueTask<(CacheEntry Entry, bool IsNew)> FindAuthorizedAsync(
        ApiRequest request, bool isKept, CancellationToken cancellationToken)
    {
        string key = CacheKey.Of(request);
        CacheEntry? known;
        lock (_gate)
        {
            known = _entries.GetValueOrDefault(key);
        }

        TrackedToken token = known?.Rights.Token ?? new TrackedToken(_tokens, request.Token, _time);
        Authorizer? authorizer = await token.GetAsync(cancellationToken).ConfigureAwait(false);
        if (known is not null && !ReferenceEquals(known.Rights.Authorizer, authorizer) && !IsDownPolicyAllow(authorizer))
        {
            Forget(key, known);
        }

        return (Find(key, request, (token, authorizer), isKept, out bool isNew), isNew);
    }

    /// <summary><c>acl.down_policy = "allow"</c> grants all reads, in the name of no token.</summary>
    private static bool IsDownPolicyAllow(Authorizer? authorizer) =>
        authorizer is { AccessorId: "" } && authorizer.MayAll(AclAccess.Read, AclResource.Service);

    /// <summary>The entry of a question. The first who asks one that is kept fresh begins its fetching.</summary>
    private CacheEntry Find(string key, ApiRequest request, (TrackedToken, Authorizer?) rights, bool isKept, out bool isNew)
    {
        CacheEntry? surplus = null;
        CacheEntry entry;
        lock (_gate)
        {
            isNew = !_entries.TryGetValue(key, out CacheEntry? known);
            if (known is not null)
            {
                return known;
            }

            if (_entries.Count >= _options.EntriesMax)
            {
                (string oldest, surplus) = _entries.MinBy(static one => one.Value.LastRead);
                _entries.Remove(oldest);
                _questionBytes -= surplus.QuestionBytes;
            }

            entry = new CacheEntry(CacheKey.ToFetch(request, index: 0, wait: default), _time, _stopping.Token)
            {
                Rights = rights,
                Contact = _contact,
                IsKeptFresh = isKept,
            };
            _entries.Add(key, entry);
            _questionBytes += entry.QuestionBytes;
            _metrics.Entries.Set(_entries.Count);
            if (isKept)
            {
                entry.Fetching = KeepFreshAsync(key, entry);
            }
        }

        if (surplus is not null)
        {
            _metrics.Evicted.Increment();
            surplus.End();
        }

        return entry;
    }

    private void Forget(string key, CacheEntry entry)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(key, out CacheEntry? present) && present == entry)
            {
                _entries.Remove(key);
                _questionBytes -= entry.QuestionBytes;
                _metrics.Entries.Set(_entries.Count);
            }
        }

        entry.End();
    }

    /// <summary>Gives an entry its new result, and drops the entries that exceed a limit because of it.</summary>
    /// <returns>The result as it is kept.</returns>
    private CachedAnswer Store(CacheEntry entry, CachedAnswer answer)
    {
        if (entry is { IsKeptFresh: false, SizeBytes: 0 } && !answer.IsFromServerWithoutLeader)
        {
            Evict(() => SpareEntries.SurplusOfUnrefreshed(_entries, _options, _time));
        }

        bool hasGrown;
        lock (_gate)
        {
            CachedAnswer? twin = CacheSize.FindTwin(entry, answer, _entries.Values);
            answer = twin is null ? answer : answer.SharingBodyOf(twin);

            // The former body is not freed if other entries have it too.
            hasGrown = twin is null
                && (answer.SizeBytes > entry.SizeBytes || CacheSize.FindTwin(entry, entry.Answer, _entries.Values) is not null);
            entry.Set(answer);
        }

        if (!answer.IsFromServerWithoutLeader)
        {
            Evict(() => SpareEntries.Surplus(entry, _entries, _options, _time));
        }

        if (hasGrown)
        {
            Evict(() => CacheSize.Surplus(entry, _entries, _options.SizeBytesMax));
        }

        return answer;
    }

    /// <param name="choose">Runs under the lock.</param>
    private void Evict(Func<KeyValuePair<string, CacheEntry>[]> choose)
    {
        KeyValuePair<string, CacheEntry>[] surplus;
        lock (_gate)
        {
            surplus = choose();
        }

        foreach ((string key, CacheEntry entry) in surplus)
        {
            _metrics.Evicted.Increment();
            Forget(key, entry);
        }
    }

    /// <summary>Asks the cluster until nobody asks for it any more, it has no answer at all, or the agent stops.</summary>
    private async Task KeepFreshAsync(string key, CacheEntry entry)
    {
        // The caller holds the lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var rateLimiter = new RateLimiter(_time);
        ulong index = 0;
        int failures = 0;
        CachedAnswer? last = null;
        try
        {
            while (_options is var options && _time.GetElapsedTime(entry.LastRead) < options.IdleTime)
            {
                TimeSpan throttle = rateLimiter.Reserve(options.FetchRate, options.FetchBurst);
                await PauseAsync(throttle + CacheBackoff.After(failures, _jitter), entry.Ended).ConfigureAwait(false);
                long started = _time.GetTimestamp();
                TimeSpan wait = last is { IsFromServerWithoutLeader: true } ? _fetchWaitWithoutLeader : _fetchWait;
                CachedAnswer answer = await FetchAsync(CacheKey.ToFetch(entry.Question, index, wait), entry.Ended).ConfigureAwait(false);
                if (answer.IsGood)
                {
                    answer = Store(entry, answer);

                    // Back off only from a server that returns the same result without blocking: no ACL change is seen during a pause.
                    bool isNews = index == 0 || answer.Index > index || !answer.HasSameBody(last);
                    failures = isNews || _time.GetElapsedTime(started) >= _blockedMin ? 0 : failures + 1;
                    last = answer;

                    // The index goes back when a snapshot was restored.
                    index = answer.Index < index ? 0 : answer.Index;
                }
                else if (entry.Fail(answer) && answer.Status != Forbidden && !answer.IsTooLarge)
                {
                    (index, failures) = (0, failures + 1);
                }
                else
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException) when (entry.Ended.IsCancellationRequested)
        {
            // Another took its place, or the agent stops.
        }
        catch (Exception failure)
        {
            // The entry must not stay without its refresh. The next request for it creates a new one.
            new ItemGuard(_logger, "cache entry").Report(entry.Question.Path, failure);
        }

        Forget(key, entry);
    }

    private async Task FetchOnceAsync(CacheEntry entry)
    {
        try
        {
            CachedAnswer answer = await FetchAsync(entry.Question, entry.Ended).ConfigureAwait(false);
            if (answer.IsGood)
            {
                Store(entry, answer);
            }
            else
            {
                entry.Fail(answer);
            }
        }
        catch (OperationCanceledException) when (entry.Ended.IsCancellationRequested)
        {
            // Whoever waits has been told.
        }
    }

    private async ValueTask<CachedAnswer> FetchAsync(ApiRequest fetch, CancellationToken stop)
    {
        CachedAnswer answer;
        try
        {
            ApiResponse response = await _cluster.InvokeAsync(fetch, stop).ConfigureAwait(false);

            // On a client agent, the forwarder has collected it. A server's own response is not encoded yet.
            if (!response.IsComplete)
            {
                response = await ResponseTransfer.CollectAsync(Memory, response, fetch.Method, int.MaxValue, stop).ConfigureAwait(false);
            }

            answer = CachedAnswer.Take(response);
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            // Others than the caller wait for this, and the next try may go well.
            LogFetchFailed(_logger, fetch.Path, failure);
            answer = CachedAnswer.Failed("internal error: " + failure.GetType().Name);
        }

        (answer.IsGood ? _metrics.FetchSuccess : _metrics.FetchError).Increment();
        return answer;
    }

    private async ValueTask PauseAsync(TimeSpan pause, CancellationToken stop)
    {
        if (pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, _time, stop).ConfigureAwait(false);
        }
    }

    [LoggerMessage(EventId = 5300, Level = LogLevel.Error, Message = "cache: fetch failed: path={Path}")]
    private static partial void LogFetchFailed(ILogger logger, string path, Exception failure);
}
