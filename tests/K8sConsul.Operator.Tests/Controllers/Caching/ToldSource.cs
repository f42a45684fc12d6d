using System.Runtime.CompilerServices;
using System.Threading.Channels;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Controllers.Tests.Caching;

/// <summary>An API server that says what a test tells it to, in that order. It answers nothing before it is told.</summary>
internal sealed class ToldSource : IResourceSource<V1Service>
{
    private readonly Channel<Func<IReadOnlyList<V1Service>>> _lists = Channel.CreateUnbounded<Func<IReadOnlyList<V1Service>>>();
    private readonly Channel<Func<WatchEvent<V1Service>?>> _events = Channel.CreateUnbounded<Func<WatchEvent<V1Service>?>>();

    public int Lists { get; private set; }

    /// <summary>The version from which the last watch started.</summary>
    public string? WatchedFrom { get; private set; }

    public void List(params V1Service[] services) => _lists.Writer.TryWrite(() => services);

    public void FailList(Exception trouble) => _lists.Writer.TryWrite(() => throw trouble);

    public void Tell(WatchEventType type, V1Service service, string? error = null) =>
        _events.Writer.TryWrite(() => new WatchEvent<V1Service>(type, service, error));

    public void EndWatch() => _events.Writer.TryWrite(() => null);

    public void FailWatch(Exception trouble) => _events.Writer.TryWrite(() => throw trouble);

    public async Task<ResourceList<V1Service>> ListAsync(Func<V1Service, V1Service?> reduce, CancellationToken cancellation)
    {
        Lists++;
        return new ResourceList<V1Service>([.. (await _lists.Reader.ReadAsync(cancellation))().Select(reduce).OfType<V1Service>()], "1");
    }

    public async IAsyncEnumerable<WatchEvent<V1Service>> WatchAsync(string resourceVersion, [EnumeratorCancellation] CancellationToken cancellation)
    {
        WatchedFrom = resourceVersion;
        while ((await _events.Reader.ReadAsync(cancellation))() is { } told)
        {
            yield return told;
        }
    }
}
