using System.Runtime.CompilerServices;
using K8sConsul.Agent.Caching;
using K8sConsul.Api;

namespace K8sConsul.Agent.Views;

/// <summary>Renders a response once for all watchers of a snapshot. The bodies live as long as the snapshot.</summary>
internal sealed class ResponseBodies
{
    /// <summary>Different filters per snapshot; further ones are rendered for each request.</summary>
    private const int BodiesMax = 4;

    private readonly ConditionalWeakTable<object, Dictionary<string, byte[]>> _bySnapshot = [];

    public byte[] GetOrRender(ApiRequest request, object snapshot, Func<ApiResponse> render)
    {
        string key = CacheKey.Of(request);
        Dictionary<string, byte[]> bodies = _bySnapshot.GetValue(snapshot, static _ => new(StringComparer.Ordinal));
        lock (bodies)
        {
            if (bodies.TryGetValue(key, out byte[]? body))
            {
                return body;
            }

            if (bodies.Count < BodiesMax)
            {
                return bodies[key] = BodyOf(render);
            }
        }

        return BodyOf(render);
    }

    private static byte[] BodyOf(Func<ApiResponse> render)
    {
        using ApiResponse response = render();
        return response.Body.ToArray();
    }
}
