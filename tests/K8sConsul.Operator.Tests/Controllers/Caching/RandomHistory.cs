using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Tests.Support;

namespace K8sConsul.Controllers.Tests.Caching;

/// <summary>
/// An API server whose objects change by a seed while it is read, and that breaks off, forgets and repeats. All of it happens inside the calls of the
/// informer, on one thread, so a seed always gives the same run.
/// </summary>
internal sealed class RandomHistory(int seed, CancellationTokenSource stop) : IResourceSource<V1Service>
{
    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, V1Service> _objects = new(StringComparer.Ordinal);
    private readonly List<WatchEvent<V1Service>> _events = [];
    private int _calls;

    public IEnumerable<V1Service> Objects => _objects.Values;

    private bool IsOver => _calls > 300;

    public Task<ResourceList<V1Service>> ListAsync(Func<V1Service, V1Service?> reduce, CancellationToken cancellation)
    {
        _calls++;
        Change();
        return _random.Next(4) == 0
            ? Task.FromException<ResourceList<V1Service>>(new HttpRequestException("no connection"))
            : Task.FromResult(new ResourceList<V1Service>([.. _objects.Values], _events.Count.ToString(CultureInfo.InvariantCulture)));
    }

    public async IAsyncEnumerable<WatchEvent<V1Service>> WatchAsync(string resourceVersion, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.CompletedTask;
        int next = int.Parse(resourceVersion, CultureInfo.InvariantCulture);
        while (!IsOver)
        {
            _calls++;
            Change();
            switch (_random.Next(20))
            {
                case 0:
                    yield break;
                case 1:
                    throw new IOException("connection reset");
                case 2:
                    throw new KubeApiException("GET services", HttpStatusCode.Gone, null, "too old");
                case 3:
                    // Told once more, in order, from an earlier point on.
                    next = Math.Max(0, next - _random.Next(4));
                    break;
                case < 14 when next < _events.Count:
                    yield return _events[next++];
                    break;
            }
        }

        // The end is reached by events, not by a list that would repair everything.
        while (next < _events.Count)
        {
            yield return _events[next++];
        }

        await stop.CancelAsync();
    }

    private void Change()
    {
        string name = "service-" + _random.Next(6);
        int version = _events.Count + 1;
        V1Service? before = _objects.GetValueOrDefault(name);
        if (_random.Next(2) == 0 || IsOver)
        {
            return;
        }

        if (before is not null && _random.Next(3) == 0)
        {
            _objects.Remove(name);
            _events.Add(new WatchEvent<V1Service>(WatchEventType.Deleted, TestServices.Create(name, version, before.Metadata.Uid)));
            return;
        }

        _objects[name] = TestServices.Create(name, version, before?.Metadata.Uid ?? "born at " + version);
        _events.Add(new WatchEvent<V1Service>(before is null ? WatchEventType.Added : WatchEventType.Modified, _objects[name]));
    }
}
