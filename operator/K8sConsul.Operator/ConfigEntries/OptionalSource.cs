using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>A kind whose CRD or RBAC rule may be missing. A list waits until both exist, and logs that once.</summary>
internal sealed partial class OptionalSource<T>(IResourceSource<T> source, TimeProvider time, ILogger logger)
    : IResourceSource<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(30);

    /// <summary>A namespaced installation without a mesh never gets the rule, and each denial is a line in the audit log.</summary>
    private static readonly TimeSpan ForbiddenInterval = TimeSpan.FromMinutes(5);

    private readonly TaskCompletionSource _missing = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the kind is first found missing.</summary>
    public Task Missing => _missing.Task;

    public async Task<ResourceList<T>> ListAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await source.ListAsync(cancellation);
            }
            catch (KubeApiException refused) when (refused.IsNotFound || refused.IsForbidden)
            {
                if (_missing.TrySetResult())
                {
                    LogMissing(refused.Message);
                }

                await Task.Delay(refused.IsForbidden ? ForbiddenInterval : PollInterval, time, cancellation);
            }
        }
    }

    public IAsyncEnumerable<WatchEvent<T>> WatchAsync(string resourceVersion, CancellationToken cancellation) =>
        source.WatchAsync(resourceVersion, cancellation);

    [LoggerMessage(161, LogLevel.Information, "not watched until the CRD is installed and readable: {Reason}")]
    private partial void LogMissing(string reason);
}
