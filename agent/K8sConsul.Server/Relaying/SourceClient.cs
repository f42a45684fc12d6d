using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Server.Relaying;

/// <summary>Sends requests to HashiCorp's servers. One address gets all of them until it fails. Thread-safe.</summary>
internal sealed class SourceClient(
    IReadOnlyList<Uri> addresses, HttpMessageHandler handler, ReadLimits limits, MemoryBudget memory, TimeProvider time) : IDisposable
{
    /// <summary>For a caller that takes no stream. The budget usually sets a lower limit.</summary>
    private const int CollectedBytesMax = 512 * 1024 * 1024;

    /// <summary>Longer than their servers wait for an election, and shorter than our clients wait for us.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(25);

    /// <summary>Their server writes a whole snapshot to its disk before it responds.</summary>
    private static readonly TimeSpan _snapshotTimeout = TimeSpan.FromMinutes(10);

    private readonly HttpMessageInvoker _http = new(handler);
    private int _preferred;

    public IReadOnlyList<Uri> Addresses => addresses;

    /// <summary>The age of this server's state. A switch may have happened within that time, so no stale read may claim less.</summary>
    public Func<TimeSpan> OwnAge { get; init; } = static () => TimeSpan.Zero;

    /// <summary>Checks an address before a caller's request, and its token, go there. Set it before the first request.</summary>
    public Func<Uri, CancellationToken, Task> RequireIdentityAsync { get; set; } = static (_, _) => Task.CompletedTask;

    /// <param name="isRepeatable">False for a write, which goes to another address only if it was not sent.</param>
    /// <returns>The source's response, whatever its status is.</returns>
    /// <exception cref="ApiRefusedException">500: there was none.</exception>
    public async ValueTask<ApiResponse> SendAsync(ApiRequest request, bool isRepeatable, CancellationToken cancellationToken)
    {
        int first = Volatile.Read(ref _preferred);
        int attempts = addresses.Count + (request.MayBlock ? 1 : 0);
        for (int attempt = 1; ; attempt++)
        {
            int chosen = (first + attempt - 1) % addresses.Count;
            try
            {
                await RequireIdentityAsync(addresses[chosen], cancellationToken).ConfigureAwait(false);
                ApiResponse response = await SendToAsync(addresses[chosen], request, cancellationToken).ConfigureAwait(false);
                if (response.Code == RefusalCode.NoLeader)
                {
                    MoveOn(chosen);
                }

                return response;
            }
            catch (IOException failure)
            {
                MoveOn(chosen);
                bool wasSent = failure is not NotConnectedException;
                bool isInDoubt = wasSent && !isRepeatable;
                if (isInDoubt || attempt == attempts)
                {
                    string doubt = isInDoubt ? "; the outcome of the write is unknown" : string.Empty;
                    throw ApiRefusedException.Failed(
                        $"relaying to HashiCorp's Consul at {addresses[chosen].Authority} failed: {failure.Message}{doubt}");
                }

                // Some of their releases cut every response after 30 s. A blocking query may always return early.
                request = wasSent ? request.WithoutBlocking() : request;
            }
        }
    }

    /// <exception cref="IOException">There was no response.</exception>
    public async Task<ApiResponse> SendToAsync(Uri address, ApiRequest request, CancellationToken cancellationToken)
    {
        TimeSpan? wait = WaitOf(request);

        // They add up to a sixteenth to a wait.
        TimeSpan timeout = request.Path == "/v1/snapshot" ? _snapshotTimeout : _timeout + (wait.GetValueOrDefault() * 17 / 16);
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

    private void MoveOn(int failed) => Interlocked.CompareExchange(ref _preferred, (failed + 1) % addresses.Count, failed);
}
