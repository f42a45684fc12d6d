using System.Net.Http.Headers;
using k8s.Authentication;

namespace K8sConsul.Controllers.Api;

/// <summary>A kubeconfig's <c>tokenFile</c>. As in client-go, the last value that was read takes precedence over <c>token</c>.</summary>
/// <param name="token">The kubeconfig's <c>token</c>; null or empty if it has none.</param>
internal sealed class TokenFileProvider(string path, string? token) : ITokenProvider
{
    private readonly TokenFileAuth _file = new(path);
    private volatile AuthenticationHeaderValue? _last = string.IsNullOrEmpty(token) ? null : new("Bearer", token);

    public async Task<AuthenticationHeaderValue> GetAuthenticationHeaderAsync(CancellationToken cancellationToken)
    {
        try
        {
            AuthenticationHeaderValue read = await _file.GetAuthenticationHeaderAsync(cancellationToken).ConfigureAwait(false);
            if (string.IsNullOrEmpty(read.Parameter))
            {
                throw new IOException($"{path} is empty");
            }

            _last = read;
            return read;
        }
        catch (Exception failure) when (failure.GetBaseException() is IOException or UnauthorizedAccessException && _last is { } last)
        {
            // The package wraps the errors of the file in an AggregateException.
            return last;
        }
    }
}
