using System.Net.Http.Headers;
using k8s.Authentication;

namespace K8sConsul.Controllers.Api;

/// <summary>Lets concurrent requests share one refresh. Otherwise a credential plugin that hangs gets a process for each request.</summary>
internal sealed class SharedTokenProvider(ITokenProvider source) : ITokenProvider
{
    private readonly Lock _lock = new();
    private Task<AuthenticationHeaderValue>? _refresh;

    public async Task<AuthenticationHeaderValue> GetAuthenticationHeaderAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task<AuthenticationHeaderValue> refresh = Join(out bool isOwn, cancellationToken);
            try
            {
                return await refresh.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!isOwn && !cancellationToken.IsCancellationRequested)
            {
                // The request that began the refresh has cancelled it, so this request begins another.
            }
        }
    }

    /// <summary>A refresh that can be cancelled ends with the request that began it, so that one hang does not block all.</summary>
    private Task<AuthenticationHeaderValue> Join(out bool isOwn, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            isOwn = _refresh is null || _refresh.IsCompleted;
            if (isOwn)
            {
                _refresh = source.GetAuthenticationHeaderAsync(cancellationToken);
            }

            return _refresh!;
        }
    }
}
