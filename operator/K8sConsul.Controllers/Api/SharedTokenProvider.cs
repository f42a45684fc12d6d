using System.Net.Http.Headers;
using k8s.Authentication;

namespace K8sConsul.Controllers.Api;

/// <summary>Lets concurrent requests share one refresh. Otherwise a credential plugin that hangs gets a process for each request.</summary>
internal sealed class SharedTokenProvider(ITokenProvider source) : ITokenProvider
{
    private readonly Lock _lock = new();
    private Task<AuthenticationHeaderValue>? _refresh;

    public Task<AuthenticationHeaderValue> GetAuthenticationHeaderAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_refresh is null || _refresh.IsCompleted)
            {
                _refresh = source.GetAuthenticationHeaderAsync(CancellationToken.None);
            }

            // A request that is cancelled stops waiting, and the refresh goes on for the others.
            return _refresh.WaitAsync(cancellationToken);
        }
    }
}
