using K8sConsul.Api;
using K8sConsul.Server.Reading;

namespace K8sConsul.Server.KvChanges;

/// <summary>One evaluation of a query for changes, for all requests that get it. Thread-safe.</summary>
/// <param name="startedAt">The timestamp just before the state was taken.</param>
/// <param name="age">The age of the server's data at that time.</param>
internal sealed class KvFeedResult(KvChangeSet changes, long startedAt, TimeSpan age)
{
    private readonly WeakResponse _response = new();
    private int _responses;

    public KvChangeSet Changes => changes;

    public long StartedAt => startedAt;

    public TimeSpan Age => age;

    /// <summary>The first caller may be the only one, and streams its own body. All later ones share one.</summary>
    public ApiResponse Render(ApiRequest request) =>
        Interlocked.Increment(ref _responses) == 1 ? Encode(request) : _response.NewResponse(() => Encode(request));

    private ApiResponse Encode(ApiRequest request) => ApiResponse.Json(request, changes.Write);
}
