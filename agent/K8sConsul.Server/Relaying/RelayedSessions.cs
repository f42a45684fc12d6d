using K8sConsul.Api;
using K8sConsul.Clustering.Switching;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Relaying;

/// <summary>The shell of <see cref="SessionSightings"/>. Every creation and renewal passes the leader. Thread-safe.</summary>
internal sealed class RelayedSessions(TimeProvider time)
{
    private const string Root = "/v1/session/";

    private readonly long _started = time.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly SessionSightings _core = new();

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <summary>Notes a response of the source. Only its success proves that the caller may use the session.</summary>
    public void Observe(ApiRequest request, ApiResponse response)
    {
        if (request.Method != "PUT" || !request.Path.StartsWith(Root, StringComparison.Ordinal))
        {
            return;
        }

        switch (request.Path[Root.Length..].Split('/', 2), response.Status)
        {
            case (["create"], 200):
                Note(CreatedId(response));
                break;
            case (["renew", var id], 200):
                Note(id);
                break;
            case (["renew", var id], 404):
                Forget(id);
                break;
            case (["destroy", var id], 200):
                Forget(id);
                break;
            default:
                break;
        }
    }

    /// <inheritdoc cref="SessionSightings.AgesAt"/>
    public Dictionary<string, TimeSpan> Ages()
    {
        lock (_lock)
        {
            return _core.AgesAt(Now);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            _core.Clear();
        }
    }

    /// <returns>Empty for a response that its caller cannot read either. The session then stays unproven.</returns>
    private static string CreatedId(ApiResponse response)
    {
        try
        {
            return response.IsComplete ? GoJsonParser.Parse(response.Body.Span)["ID"].Text : string.Empty;
        }
        catch (GoJsonException)
        {
            return string.Empty;
        }
    }

    private void Note(string id)
    {
        if (!Guid.TryParseExact(id, "D", out _))
        {
            return;
        }

        lock (_lock)
        {
            _core.Note(id, Now);
        }
    }

    private void Forget(string id)
    {
        lock (_lock)
        {
            _core.Forget(id);
        }
    }
}
