using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Certificates;

/// <summary>One leaf for each service name and token.</summary>
/// <remarks>
/// A leaf is served only to the token for which the servers signed it. The agent's own check of a token is not enough, because its
/// ACL settings may allow more than those of the servers. Readers drive the renewal, so a leaf that nobody reads costs the servers nothing.
/// </remarks>
internal sealed partial class LeafCache(
    CaWatch watch, ApiHandler send, ApiSource source, TimeProvider time, Func<double> random, ILogger logger) : IAsyncDisposable
{
    private const int BadRequest = 400;
    private const int TooManyRequests = 429;

    /// <summary>With the backoff, this many attempts that meet the rate limit take about ten seconds.</summary>
    private const int LimitedAttemptsMax = 4;

    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(15));

    /// <summary>For a signing request, and for a reader that has no leaf and meets the rate limit.</summary>
    private static readonly TimeSpan SigningTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a reader waits for a renewal when the present leaf would do.</summary>
    private static readonly TimeSpan RenewalWait = TimeSpan.FromSeconds(2);

    /// <summary>A blocked reader marks its leaf as in use this often.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan InUsePeriod = TimeSpan.FromMinutes(15);

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, Entry> _entries = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>An entry without a valid leaf makes room for a new one, or else the least recently read.</summary>
    public int Capacity { get; init; } = 4096;

    /// <summary>Leaves that are not in use are kept for an outage, but most of them belonged to pods that have gone.</summary>
    /// <remarks>They take about 7 MB, and are as many as a terminating gateway can need when it returns.</remarks>
    public int UnusedMax { get; init; } = 1024;

    /// <summary>Blocking readers renew at a random time within this period after a rotation.</summary>
    public TimeSpan RotationSpread { get; init; }

    /// <summary>Counts the signing requests. The servers' rate limit is a failure only once it leaves a reader without a leaf.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Leaf);

    /// <summary>The earliest expiry among the leaves in use.</summary>
    public DateTimeOffset? EarliestExpiry
    {
        get
        {
            DateTimeOffset since = time.GetUtcNow() - InUsePeriod;
            lock (_lock)
            {
                return _entries.Values.Where(entry => entry.LastRead > since).Min(static entry => entry.Leaf?.NotAfter);
            }
        }
    }

    /// <summary>Never returns an expired leaf.</summary>
    /// <param name="minIndex">Blocks for up to <paramref name="wait"/> until the leaf's index is above it.</param>
    /// <exception cref="ApiRefusedException">There is no valid leaf, and the servers did not sign one.</exception>
    public async Task<(Leaf Leaf, bool IsHit)> GetAsync(
        string service, string token, ulong minIndex, TimeSpan wait, CancellationToken cancellationToken)
    {
        var reader = new Reader(service, token, minIndex, wait, time.GetTimestamp());
        var key = new Key(service, Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token))));
        for (bool isFirst = true; ; isFirst = false)
        {
            CaVersion ca = await watch.GetAsync(cancellationToken).ConfigureAwait(false);
            Task changed;
            TimeSpan pause;
            lock (_lock)
            {
                Entry entry = FindOrAdd(key);
                if (TryRead(entry, reader, ca, out pause) is { } leaf)
                {
                    return (leaf, isFirst);
                }

                changed = entry.Changed.Next;
            }

            // Timers round down to milliseconds, and would wake the reader just too early.
            TimeSpan timeout = Min(pause, WaitMax) + TimeSpan.FromMilliseconds(1);
            await DueTime.After(timeout, time).WaitAsync([changed, ca.Replaced], cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task[] running;
        lock (_lock)
        {
            running = [.. _entries.Values.Select(static entry => entry.Signing).OfType<Task>()];
        }

        await Task.WhenAll(running).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private Entry FindOrAdd(Key key)
    {
        if (_entries.TryGetValue(key, out Entry? entry))
        {
            return entry;
        }

        if (_entries.Count >= Capacity)
        {
            // Denied tokens leave entries without a leaf, and replaced tokens leave leaves that expire. Those go first.
            DateTimeOffset now = time.GetUtcNow();
            Key oldest = _entries
                .Where(static pair => pair.Value.Signing is null)
                .OrderBy(pair => now < pair.Value.Leaf?.NotAfter)
                .ThenBy(static pair => pair.Value.LastRead)
                .Select(static pair => pair.Key)
                .FirstOrDefault() ?? throw new ApiRefusedException(TooManyRequests, "too many leaves are being signed, try again later");
            _entries.Remove(oldest);
        }

        return _entries[key] = new Entry();
    }

    /// <summary>Runs under the lock when a new leaf has been signed, so nothing is forgotten during an outage.</summary>
    private void ForgetUnused()
    {
        DateTimeOffset now = time.GetUtcNow();
        Key[] surplus =
        [
            .. _entries
                .Where(pair => pair.Value.Signing is null && now - pair.Value.LastRead > InUsePeriod)
                .OrderByDescending(pair => (now < pair.Value.Leaf?.NotAfter, pair.Value.LastRead))
                .Skip(UnusedMax)
                .Select(static pair => pair.Key),
        ];
        foreach (Key key in surplus)
        {
            _entries.Remove(key);
        }
    }

    /// <summary>Starts a renewal if one is due, and decides whether the reader is served now. Runs under the lock.</summary>
    /// <param name="pause">When it is not served: how long to wait at most before the next call.</param>
    private Leaf? TryRead(Entry entry, Reader reader, CaVersion ca, out TimeSpan pause)
    {
        DateTimeOffset now = entry.LastRead = time.GetUtcNow();
        TimeSpan waited = time.GetElapsedTime(reader.Started);
        Leaf? leaf = now < entry.Leaf?.NotAfter ? entry.Leaf : null;

        // The servers know of a revoked token before this agent's ACL cache does.
        if (reader.Denial is { } denial)
        {
            throw new ApiRefusedException(denial.Status, denial.Message) { Code = denial.Code };
        }

        Failure? failure = entry.Failure;
        if (leaf is null
            && failure is not null
            && (failure.Status == TooManyRequests ? waited >= SigningTimeout : reader.HasAwaitedSigning))
        {
            throw new ApiRefusedException(failure.Status, failure.Message) { Code = failure.Code };
        }

        DateTimeOffset due = leaf?.RenewAt(ca, reader.MinIndex == 0 ? TimeSpan.Zero : RotationSpread) ?? now;
        if (failure is not null && failure.RetryAt > due && (leaf is not null || failure.Status == TooManyRequests))
        {
            due = failure.RetryAt;
        }

        if (entry.Signing is null && now >= due)
        {
            CancellationToken stopping = _stopping.Token;
            entry.Signing = Task.Run(() => RenewAsync(entry, reader, ca, stopping), CancellationToken.None);
        }

        reader.HasAwaitedSigning |= entry.Signing is not null;
        pause = entry.Signing is null ? due - now : WaitMax;
        if (leaf is null)
        {
            return null;
        }

        TimeSpan limit = leaf.Index <= reader.MinIndex ? reader.Wait
            : entry is { Signing: not null, Failure: null } ? RenewalWait
            : TimeSpan.Zero;
        pause = Min(pause, limit - waited);
        return waited >= limit ? leaf : null;
    }

    private async Task RenewAsync(Entry entry, Reader reader, CaVersion ca, CancellationToken stopping)
    {
        Leaf? leaf = null;
        Failure? failure = null;
        try
        {
            using JobWork work = Job.Begin();
            leaf = await SignAsync(reader, ca, entry.LastIndex, stopping).ConfigureAwait(false);
            work.Succeeded();
        }
        catch (ApiRefusedException denied) when (denied.Status == 403)
        {
            reader.Denial = denied;
        }
        catch (Exception error)
        {
            // Every error goes to the readers, who would otherwise wait for ever.
            int count = entry.Failure?.Count ?? 0;
            string message = error is OperationCanceledException ? "the signing request timed out" : error.Message;
            DateTimeOffset retryAt = time.GetUtcNow() + (_backoff.Pause(count) * (1 + random()));
            var refused = error as ApiRefusedException;
            failure = new Failure(refused?.Status ?? 500, refused?.Code ?? RefusalCode.None, message, count + 1, retryAt);
            LogFailed(reader.Service, message);
            bool keepsReaderWaiting = count >= LimitedAttemptsMax && !(time.GetUtcNow() < entry.Leaf?.NotAfter);
            if (failure.Status != BadRequest && (failure.Status != TooManyRequests || keepsReaderWaiting))
            {
                Job.Failed(RateRefusals.Explain(message, failure.Code));
            }
        }

        lock (_lock)
        {
            if (leaf is not null && entry.LastIndex == 0)
            {
                ForgetUnused();
            }

            // After a denial, the token must not get its former leaf either.
            entry.Leaf = reader.Denial is null ? leaf ?? entry.Leaf : null;
            entry.LastIndex = leaf?.Index ?? entry.LastIndex;
            entry.Failure = failure;
            entry.Signing = null;
            entry.Changed.Set();
        }
    }

    private async Task<Leaf> SignAsync(Reader reader, CaVersion ca, ulong lastIndex, CancellationToken stopping)
    {
        using var deadline = new Deadline(SigningTimeout, time, stopping);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] csr = new CertificateRequest("CN=Consul service", key, HashAlgorithmName.SHA256).CreateSigningRequest();
        SignedLeaf signed =
            await CaRpc.SignLeafAsync(send, source, reader.Service, csr, reader.Token, deadline.Token).ConfigureAwait(false);

        // The index of a rebuilt cluster may be lower than the one that readers wait on.
        DateTimeOffset now = time.GetUtcNow();
        var leaf = new Leaf(signed with { Index = Math.Max(signed.Index, lastIndex + 1) }, key, ca, now, random());
        return now < leaf.NotAfter ? leaf : throw ApiRefusedException.Failed("the new leaf has already expired; check the clocks");
    }

    [LoggerMessage(3054, LogLevel.Warning, "cannot get a leaf certificate: service={Service} error={Error}")]
    private partial void LogFailed(string service, string error);

    /// <param name="TokenHash">A hash, because the token may be unchecked text of any length.</param>
    private sealed record Key(string Service, string TokenHash);

    private sealed record Reader(string Service, string Token, ulong MinIndex, TimeSpan Wait, long Started)
    {
        /// <summary>A reader is not refused for a failure that happened before it came.</summary>
        public bool HasAwaitedSigning { get; set; }

        public ApiRefusedException? Denial { get; set; }
    }

    /// <param name="Count">Failures in a row.</param>
    private sealed record Failure(int Status, RefusalCode Code, string Message, int Count, DateTimeOffset RetryAt);

    /// <summary>Changed only under the lock.</summary>
    private sealed class Entry
    {
        public Leaf? Leaf { get; set; }

        /// <summary>The index of the last leaf, which stays when a denial removes that leaf.</summary>
        public ulong LastIndex { get; set; }

        public Task? Signing { get; set; }

        public Failure? Failure { get; set; }

        public DateTimeOffset LastRead { get; set; }

        /// <summary>Set whenever a signing request ends.</summary>
        public ChangeSignal Changed { get; } = new();
    }
}
