using K8sConsul.Api;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Dispatch;

/// <summary>
/// Counts a write as a commit, unless its handler has waited for gossip. Dispose it exactly once. The default value counts nothing.
/// </summary>
/// <remarks>An async method around the write would cost every write an allocation and a continuation.</remarks>
internal readonly struct CommitWork(JobWork work, ApiRequest? request) : IDisposable
{
    private bool Counts => request is { WaitsForGossip: false };

    public void Record(ApiResponse response)
    {
        if (Counts && response is { ForwardDatacenter: null, Status: < 400 })
        {
            work.Succeeded();
        }
    }

    public void Dispose()
    {
        if (Counts)
        {
            work.Dispose();
        }
        else
        {
            work.Discard();
        }
    }
}
