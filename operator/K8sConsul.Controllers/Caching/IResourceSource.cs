using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Caching;

/// <summary>Where an informer's objects come from: an API server, or a test that says what such a server may say.</summary>
public interface IResourceSource<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>False if a watch does not report at once what it has missed, so that a list must follow a failure.</summary>
    bool CanResume => true;

    /// <summary>True if a list waits for as long as the kind is missing or forbidden, and so may never end a failure.</summary>
    bool MayBeMissing => false;

    /// <param name="reduce">Gets each object as it arrives, and returns what the list keeps of it, or null.</param>
    Task<ResourceList<T>> ListAsync(Func<T, T?> reduce, CancellationToken cancellation);

    /// <summary>Changes after a version, in order, until the server has had enough.</summary>
    IAsyncEnumerable<WatchEvent<T>> WatchAsync(string resourceVersion, CancellationToken cancellation);
}
