using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>A kind whose CRD or RBAC rule may be missing. A list waits until both exist, and logs that once.</summary>
internal sealed partial class OptionalSource<T>(
    KubeApi api, KubeResource<T> kind, string? inNamespace, Selection selection, TimeProvider time, ILogger logger) : IResourceSource<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Most polls are answered by the cache.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>A namespaced installation without a mesh never gets the rule, and each denial is a line in the audit log.</summary>
    private static readonly TimeSpan ForbiddenInterval = TimeSpan.FromMinutes(5);

    private readonly KubeSource<T> _source = new(api, kind, inNamespace, selection, Random.Shared);
    private readonly TaskCompletionSource _missing = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the kind is first found missing.</summary>
    public Task Missing => _missing.Task;

    public bool MayBeMissing => true;

    public async Task<ResourceList<T>> ListAsync(Func<T, T?> reduce, CancellationToken cancellation)
    {
        TimeSpan pause = PollInterval;
        while (true)
        {
            try
            {
                return await _source.ListAsync(reduce, cancellation);
            }
            catch (KubeApiException refused) when (refused.IsNotFound || refused.IsForbidden)
            {
                if (_missing.TrySetResult())
                {
                    LogMissing(refused.Message);
                }

                do
                {
                    await Task.Delay(refused.IsForbidden ? pause : PollInterval, time, cancellation);
                }
                while (refused.IsNotFound && !await api.Cache.ServesAsync(kind, cancellation));

                // A denial may be brief, as while Helm upgrades the roles.
                pause = pause * 4 < ForbiddenInterval ? pause * 4 : ForbiddenInterval;
            }
        }
    }

    public IAsyncEnumerable<WatchEvent<T>> WatchAsync(string resourceVersion, CancellationToken cancellation) =>
        _source.WatchAsync(resourceVersion, cancellation);

    [LoggerMessage(161, LogLevel.Information, "not watched until the CRD is installed and readable: {Reason}")]
    private partial void LogMissing(string reason);
}
