using K8sConsul.Acl;
using K8sConsul.Timing;

namespace K8sConsul.Api.Tokens;

/// <summary>Applies ACL changes to requests that are already running: blocking queries and endless streams.</summary>
/// <remarks>Handlers need not know about it, so it covers every endpoint that waits.</remarks>
public static class RevocationGuard
{
    /// <summary>Runs an operation for a request whose <see cref="ApiRequest.Authorizer"/> came from <paramref name="tokens"/>.</summary>
    /// <exception cref="ApiRefusedException">403: the token lacks the permission, or lost it while the request waited.</exception>
    public static ValueTask<ApiResponse> RunAsync(
        ApiOperation operation, ApiRequest request, ITokenResolver tokens, CancellationToken cancellationToken) =>
        request.Method != "GET" || request.Authorizer.IsUnlimited || operation.Permission == Permission.Open
            ? operation.RunAsync(request, cancellationToken)
            : ReadAsync(operation, request, tokens, cancellationToken);

    private static async ValueTask<ApiResponse> ReadAsync(
        ApiOperation operation, ApiRequest request, ITokenResolver tokens, CancellationToken cancellationToken)
    {
        ApiResponse? response = request.MayBlock
            ? await BlockAsync(operation, request, tokens, cancellationToken).ConfigureAwait(false)
            : await operation.RunAsync(request, cancellationToken).ConfigureAwait(false);
        if (response is null)
        {
            // What the token may see has changed although the index has not, so the caller gets the new result at once.
            request = request.WithoutBlocking();
            request.Authorizer = await ResolveAsync(request, tokens, cancellationToken).ConfigureAwait(false);
            response = await operation.RunAsync(request, cancellationToken).ConfigureAwait(false);
        }

        // An agent streams logs and metrics endlessly. A server streams only snapshots, which contain no data from after the request.
        return operation.Scope == ApiScope.Agent && response.Stream is { } write
            ? WithGuardedStream(response, write, operation.Permission, request, tokens)
            : response;
    }

    /// <returns>Null when the token changed before the response was complete.</returns>
    private static async ValueTask<ApiResponse?> BlockAsync(
        ApiOperation operation, ApiRequest request, ITokenResolver tokens, CancellationToken cancellationToken)
    {
        Authorizer authorizer = request.Authorizer;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<ApiResponse> reading = operation.RunAsync(request, stop.Token).AsTask();
        if (!reading.IsCompleted)
        {
            await RaceAsync(reading, tokens.WaitForChangeAsync(request.Token, authorizer, stop.Token), stop).ConfigureAwait(false);
        }

        // The revocation and a later write can wake both tasks together, so the token is checked again after the read.
        if (!reading.IsCanceled && await tokens.IsUnchangedAsync(request.Token, authorizer, cancellationToken).ConfigureAwait(false))
        {
            return await reading.ConfigureAwait(false);
        }

        if (reading.IsCompletedSuccessfully)
        {
            (await reading.ConfigureAwait(false)).Dispose();
        }

        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    private static ApiResponse WithGuardedStream(
        ApiResponse response, Func<Stream, CancellationToken, Task> write, Permission permission, ApiRequest request, ITokenResolver tokens)
    {
        response.Stream = async (output, cancellationToken) =>
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task writing = write(output, stop.Token);
            await RaceAsync(writing, WaitForDenialAsync(permission, request, tokens, stop.Token), stop).ConfigureAwait(false);
            if (!writing.IsCanceled || cancellationToken.IsCancellationRequested)
            {
                await writing.ConfigureAwait(false);
            }
        };
        return response;
    }

    /// <summary>Ends only with an exception: the denial, or cancellation.</summary>
    private static async Task WaitForDenialAsync(
        Permission permission, ApiRequest request, ITokenResolver tokens, CancellationToken cancellationToken)
    {
        while (true)
        {
            await tokens.WaitForChangeAsync(request.Token, request.Authorizer, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            request.Authorizer = await ResolveAsync(request, tokens, cancellationToken).ConfigureAwait(false);
            permission.Demand(request);
        }
    }

    /// <summary>When either task ends, in whatever way, cancels the other and waits for it.</summary>
    private static async Task RaceAsync(Task work, Task watch, CancellationTokenSource stop)
    {
        await FirstTask.WaitAsync([work, watch], CancellationToken.None).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(work, watch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async ValueTask<Authorizer> ResolveAsync(ApiRequest request, ITokenResolver tokens, CancellationToken stop) =>
        await tokens.ResolveAsync(request.Token, stop).ConfigureAwait(false) ?? throw AclDenial.UnknownToken;
}
