using K8sConsul.Agent.Caching;
using K8sConsul.Api;

namespace K8sConsul.Agent.Views;

/// <summary>
/// Renders a response once for all readers of one snapshot. Their tokens do not matter, because each got the snapshot from its own view.
/// A body that does not fit the allowance is shared only while a response uses it. Thread-safe.
/// </summary>
internal sealed class ResponseBodies
{
    /// <summary>Different filters; further ones are rendered for each request.</summary>
    private const int BodiesMax = 16;

    /// <summary>A key outlives its request. A longer one is taken from the allowance, like a body.</summary>
    private const int FreeKeyLengthMax = 256;

    /// <summary>A response with a longer key is rendered for each request.</summary>
    private const int KeyLengthMax = 16 * 1024;

    private const long Released = -1;

    /// <summary>It is locked while a body is rendered, so that other readers wait for that body.</summary>
    private Dictionary<string, Body>? _bodies;
    private volatile BodyAllowance? _allowance;

    /// <summary>What it has taken from the allowance, or <see cref="Released"/>.</summary>
    private long _heldBytes;

    /// <returns>Null if the body cannot be shared. It is then better encoded while it is sent.</returns>
    public byte[]? GetOrRender(ApiRequest request, BodyAllowance allowance, Func<ApiResponse> render)
    {
        string key = CacheKey.OfQuestion(request);
        Dictionary<string, Body> bodies = LazyInitializer.EnsureInitialized(ref _bodies, static () => new(StringComparer.Ordinal));
        lock (bodies)
        {
            if (bodies.TryGetValue(key, out Body? known) && known.InUse.TryGetTarget(out byte[]? body))
            {
                return body;
            }

            if (known is not null || (bodies.Count < BodiesMax && TryHoldKey(allowance, key)))
            {
                body = BodyOf(render);
                bodies[key] = new Body(new WeakReference<byte[]>(body), TryHold(allowance, body.Length) ? body : null);
                return body;
            }
        }

        return null;
    }

    /// <summary>The snapshot was replaced, so its bodies end with their last reader. This does not wait for a rendering.</summary>
    public void Release()
    {
        if (Interlocked.Exchange(ref _heldBytes, Released) is > 0 and var held)
        {
            _allowance!.GiveBack(held);
        }
    }

    private static byte[] BodyOf(Func<ApiResponse> render)
    {
        using ApiResponse response = render();
        return response.Body.ToArray();
    }

    private bool TryHoldKey(BodyAllowance allowance, string key) =>
        key.Length <= FreeKeyLengthMax || (key.Length <= KeyLengthMax && TryHold(allowance, key.Length * sizeof(char)));

    private bool TryHold(BodyAllowance allowance, long bytes)
    {
        _allowance = allowance;
        long held = Volatile.Read(ref _heldBytes);
        if (held == Released || !allowance.TryTake(bytes))
        {
            return false;
        }

        // Only a release can have come in between.
        if (Interlocked.CompareExchange(ref _heldBytes, held + bytes, held) == held)
        {
            return true;
        }

        allowance.GiveBack(bytes);
        return false;
    }

    /// <param name="InUse">Finds the body for as long as anything refers to it.</param>
    /// <param name="Kept">The same body, if it fits the allowance.</param>
    private sealed record Body(WeakReference<byte[]> InUse, byte[]? Kept);
}

/// <summary>Bounds the rendered responses that the snapshots of all views keep. Thread-safe.</summary>
internal sealed class BodyAllowance(Func<long> bytesMax)
{
    private long _usedBytes;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _usedBytes, bytes) <= bytesMax())
        {
            return true;
        }

        GiveBack(bytes);
        return false;
    }

    public void GiveBack(long bytes) => Interlocked.Add(ref _usedBytes, -bytes);
}
