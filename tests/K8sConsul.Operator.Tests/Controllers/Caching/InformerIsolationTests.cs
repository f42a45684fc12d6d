using System.Collections.Concurrent;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Loops;
using Microsoft.Extensions.Logging.Abstractions;
using static K8sConsul.Controllers.Tests.Support.TestServices;

namespace K8sConsul.Controllers.Tests.Caching;

/// <summary>An informer outlives an object that its callers cannot handle, and shows when it has ended.</summary>
public sealed class InformerIsolationTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly ToldSource _source = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CollectingLogger<InformerIsolationTests> _log = new();
    private readonly Informer<V1Service> _informer;
    private readonly LoopOwner _loops;
    private readonly Task _running;

    public InformerIsolationTests()
    {
        _informer = new Informer<V1Service>(_source, _time, _log)
        {
            Reduce = static service => service.Metadata.ResourceVersion == "13" ? throw new FormatException("odd") : service,
        };
        _loops = LoopOwner.Standalone(NullLogger.Instance, _time);
        _running = _loops.RunAsync(_informer.Loop, _stop.Token);
    }

    private string Copy => string.Join(' ', _informer.Objects.Values.Select(Describe));

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
    }

    [Fact]
    public async Task An_object_that_cannot_be_reduced_is_unreadable_and_keeps_its_last_version()
    {
        _source.List(Create("a", 1), Create("b", 13));
        _source.Tell(WatchEventType.Modified, Create("a", 13));
        _source.Tell(WatchEventType.Added, Create("c", 14));

        await Eventually.TrueAsync(() => Copy == "a@1 c@14", "the watch goes on");
        Assert.Equal(["a", "b"], _informer.Unreadable.Keys.Select(static key => key.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_handler_that_throws_is_logged_and_affects_no_other_change_or_handler()
    {
        ConcurrentQueue<string> told = [];
        _informer.Changed += static _ => throw new FormatException("odd");
        _informer.Changed += change => told.Enqueue(change.Key.Name);

        _source.List(Create("a"), Create("b"));
        await _informer.Synced.InTimeAsync();

        Assert.Equal(["a", "b"], told);
        Assert.Contains(_log.Lines, static line => line.Contains("default/a", StringComparison.Ordinal));
    }

    [Fact]
    public async Task After_an_unexpected_exception_the_copy_counts_as_old_until_the_next_list()
    {
        _source.List(Create("a", 1));
        _source.FailWatch(new InvalidOperationException());
        await Eventually.TrueAsync(() => _time.NextDue == LoopOwner.Backoff.First, "the restart is due");
        Assert.Equal(("Service: the watch has ended", false, 1), (_informer.Failure, _informer.IsCurrent, _loops.Down.Count));

        _source.List(Create("a", 2));
        _time.Advance(LoopOwner.Backoff.First);

        await Eventually.TrueAsync(() => Copy == "a@2" && _informer.Failure is null, "it lists again");
    }
}
