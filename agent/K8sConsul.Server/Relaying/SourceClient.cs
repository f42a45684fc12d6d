using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Server.Relaying;

/// <summary>Sends requests to HashiCorp's servers. One address gets all reads until it fails. Thread-safe.</summary>
internal sealed class SourceClient(
    IReadOnlyList<Uri> urls, HttpMessageHandler handler, ReadLimits limits, MemoryBudget memory, TimeProvider time) : IDisposable
{
    /// <summary>For a caller that takes no stream. The budget usually sets a lower limit.</summary>
    private const int CollectedBytesMax = 512 * 1024 * 1024;

    /// <summary>Longer than their servers wait for an election, and shorter than our clients wait for us.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(25);

    /// <summary>Their server writes a whole snapshot to its disk before it responds.</summary>
    private static readonly TimeSpan _snapshotTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A blocking query without a connection waits at least this long, and then reads once.</summary>
    private static readonly TimeSpan _pollIntervalMin = TimeSpan.FromSeconds(1);

    /// <summary>However many of those there are, together they read about 100 times a second.</summary>
    private static readonly TimeSpan _pollSpacing = TimeSpan.FromMilliseconds(10);

    private readonly HttpMessageInvoker _http = new(handler);
    private readonly SourceAddress[] _addresses = [.. urls.Select(url => new SourceAddress(url, time))];
    private int _preferred;
    private volatile int _leader = -1;
    private int _polls;

    public IReadOnlyList<SourceAddress> Addresses => _addresses;

    /// <summary>The age of this server's state. A switch may have happened within that time, so no stale read may claim less.</summary>
    public Func<TimeSpan> OwnAge { get; init; } = static () => TimeSpan.Zero;

    /// <summary>Checks an address before a caller's request, and its token, go there. Set it before the first request.</summary>
    public Func<Uri, CancellationToken, Task> RequireIdentityAsync { get; set; } = static (_, _) => Task.CompletedTask;

    /// <param name="position">That of their leader in <see cref="Addresses"/>; negative if it is not known.</param>
    public void SetLeader(int position) => _leader = position;

    /// <param name="isRepeatable">False for a write, which goes to another address only if it was not sent.</param>
    /// <returns>The source's response, whatever its status is.</returns>
    /// <exception cref="ApiRefusedException">500: there was none.</exception>
    public async ValueTask<ApiResponse> SendAsync(ApiRequest request, bool isRepeatable, CancellationToken cancellationToken)
    {
        if (isRepeatable && WaitOf(request) is { } wait)
        {
            if (await TryWatchAsync(request, wait, cancellationToken).ConfigureAwait(false) is { } watched)
            {
                return watched;
            }

            // A blocking query may always return early.
            request = request.WithoutBlocking();
        }

        // A write needs their leader anyway. Once it is sent to a follower that hangs, it cannot go elsewhere.
        int first = !isRepeatable && _leader is >= 0 and int leader ? leader : Volatile.Read(ref _preferred);
        for (int attempt = 1; ; attempt++)
        {
            int chosen = (first + attempt - 1) % _addresses.Length;
            bool isLast = attempt == _addresses.Length;
            try
            {
                ApiResponse response = await SendInTurnAsync(chosen, request, isRepeatable, cancellationToken).ConfigureAwait(false);
                if (isLast || !IsRateLimited(response))
                {
                    return response;
                }

                response.Dispose();
            }
            catch (IOException failure)
            {
                MoveOn(chosen);
                bool isInDoubt = failure is not NotConnectedException && !isRepeatable;
                if (isInDoubt || isLast)
                {
                    string doubt = isInDoubt ? "; the outcome of the write is unknown" : string.Empty;
                    throw ApiRefusedException.Failed(
                        $"relaying to HashiCorp's Consul at {_addresses[chosen].Url.Authority} failed: {failure.Message}{doubt}");
                }
            }
        }
    }

    /// <exception cref="IOException">There was no response.</exception>
    public async Task<ApiResponse> SendToAsync(Uri address, ApiRequest request, CancellationToken cancellationToken)
    {
        TimeSpan? wait = WaitOf(request);
        TimeSpan timeout = request.Path == "/v1/snapshot" ? _snapshotTimeout : _timeout + WithJitter(wait.GetValueOrDefault());
        using var deadline = new Deadline(timeout, time, cancellationToken);
        using HttpRequestMessage message = SourceRequest.Create(request, address, wait);
        HttpResponseMessage? received = null;
        try
        {
            received = await _http.SendAsync(message, deadline.Token).ConfigureAwait(false);
            if ((int)received.StatusCode is >= 300 and < 400)
            {
                // They redirect "a//b" to "a/b", which is another key.
                throw ApiRefusedException.BadRequest("HashiCorp's Consul, which this cluster relays to, does not accept this path");
            }

            TimeSpan ageMin = request.Options is { Consistency: Consistency.Stale } ? OwnAge() : TimeSpan.Zero;
            ApiResponse response = await SourceResponse.ReadAsync(received, ageMin, deadline.Token).ConfigureAwait(false);
            received = null;
            return response.IsComplete || request.AcceptsStream
                ? response
                : await ResponseTransfer.CollectAsync(memory, response, request.Method, CollectedBytesMax, deadline.Token)
                    .ConfigureAwait(false);
        }
        catch (HttpRequestException failure)
        {
            throw failure.InnerException as NotConnectedException ?? new IOException(GoNetError.Reason(failure), failure);
        }
        catch (OperationCanceledException failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException("no response in time", failure);
        }
        finally
        {
            received?.Dispose();
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>They add up to a sixteenth to a wait.</summary>
    private static TimeSpan WithJitter(TimeSpan wait) => wait * 17 / 16;

    /// <summary>Each of their agents has its own limits, and applies them before it acts. So even a write may be repeated.</summary>
    private static bool IsRateLimited(ApiResponse response) => response.Status == 429;

    /// <returns>Null if the query must be repeated without blocking.</returns>
    private async Task<ApiResponse?> TryWatchAsync(ApiRequest request, TimeSpan wait, CancellationToken cancellationToken)
    {
        int first = Volatile.Read(ref _preferred);
        bool lacksConnection = false;
        for (int i = 0; i < _addresses.Length; i++)
        {
            int chosen = (first + i) % _addresses.Length;
            ConnectionShares connections = _addresses[chosen].Connections;
            if (!connections.TryBeginWatch())
            {
                lacksConnection = true;
                continue;
            }

            long started = time.GetTimestamp();
            TimeSpan remaining = TimeSpan.Zero;
            try
            {
                ApiResponse response = await ExchangeAsync(chosen, request, isRepeatable: true, cancellationToken).ConfigureAwait(false);
                if (!IsRateLimited(response))
                {
                    return response;
                }

                response.Dispose();
            }
            catch (NotConnectedException)
            {
                MoveOn(chosen);
            }
            catch (IOException)
            {
                // Some of their releases cut every response after 30 s.
                MoveOn(chosen);
                return null;
            }
            catch (OperationCanceledException)
            {
                remaining = WithJitter(wait) - time.GetElapsedTime(started);
                throw;
            }
            finally
            {
                connections.EndWatch(remaining);
            }
        }

        if (lacksConnection)
        {
            await WaitToPollAsync(wait, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    private async Task WaitToPollAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        TimeSpan interval = Interlocked.Increment(ref _polls) * _pollSpacing;
        try
        {
            long ticks = Math.Min(wait.Ticks, Math.Max(interval.Ticks, _pollIntervalMin.Ticks));
            await Task.Delay(TimeSpan.FromTicks(ticks), time, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _polls);
        }
    }

    /// <summary>Sends a request that does not block, once a connection of its share is free.</summary>
    private async Task<ApiResponse> SendInTurnAsync(int chosen, ApiRequest request, bool isRepeatable, CancellationToken cancellationToken)
    {
        SemaphoreSlim? turns = _addresses[chosen].Connections.Requests;
        if (turns is not null)
        {
            await WaitUnsentAsync(_addresses[chosen], turns.WaitAsync, cancellationToken).ConfigureAwait(false);
        }

        try
        {
            return await ExchangeAsync(chosen, request, isRepeatable, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            turns?.Release();
        }
    }

    /// <exception cref="IOException">There was no response. A write that was sent waits for one also if its address stalls.</exception>
    private async Task<ApiResponse> ExchangeAsync(int chosen, ApiRequest request, bool isRepeatable, CancellationToken cancellationToken)
    {
        SourceAddress address = _addresses[chosen];
        await WaitUnsentAsync(address, stop => RequireIdentityAsync(address.Url, stop), cancellationToken).ConfigureAwait(false);
        CancellationToken stalled = isRepeatable ? address.Stalled : CancellationToken.None;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stalled);
        try
        {
            ApiResponse response = await SendToAsync(address.Url, request, either.Token).ConfigureAwait(false);
            if (response.Code == RefusalCode.NoLeader || IsRateLimited(response))
            {
                MoveOn(chosen);
            }

            return response;
        }
        catch (OperationCanceledException failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException("it has stopped responding", failure);
        }
    }

    /// <summary>Runs a step that precedes the sending of a request.</summary>
    /// <exception cref="NotConnectedException">The address has stalled, or the step took too long.</exception>
    private async Task WaitUnsentAsync(SourceAddress address, Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, address.Stalled);
        using var deadline = new Deadline(_timeout, time, either.Token);
        try
        {
            deadline.Token.ThrowIfCancellationRequested();
            await step(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new NotConnectedException("no response in time");
        }
    }

    private TimeSpan? WaitOf(ApiRequest request)
    {
        try
        {
            return request.MayBlock ? limits.WaitOf(request) : null;
        }
        catch (ApiRefusedException)
        {
            // The source refuses the invalid parameter, or ignores it on a route that does not block.
            return null;
        }
    }

    private void MoveOn(int failed) => Interlocked.CompareExchange(ref _preferred, (failed + 1) % _addresses.Length, failed);
}
