using K8sConsul.Api;
using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Reading;

/// <summary>
/// Finds the <see cref="SharedResponse"/> of one result. The responses that are being sent keep it alive. Requests that only wait must not,
/// because a body can be large. Thread-safe.
/// </summary>
internal sealed class WeakResponse
{
    private readonly Lock _gate = new();
    private volatile WeakReference<SharedResponse>? _shared;

    private SharedResponse? Known => _shared is { } weak && weak.TryGetTarget(out SharedResponse? known) ? known : null;

    public ApiResponse NewResponse(Func<ApiResponse> render) => (Known ?? Create(render)).NewResponse();

    private SharedResponse Create(Func<ApiResponse> render)
    {
        lock (_gate)
        {
            if (Known is { } known)
            {
                return known;
            }

            var shared = new SharedResponse(render);
            _shared = new WeakReference<SharedResponse>(shared);
            return shared;
        }
    }
}
