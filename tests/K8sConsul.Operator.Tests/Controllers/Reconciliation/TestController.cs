using System.Threading.Channels;
using k8s.Models;
using K8sConsul.Controllers.Reconciliation;

namespace K8sConsul.Controllers.Tests.Reconciliation;

/// <summary>Tells its calls to the test and does in them what the test wants.</summary>
internal sealed class TestController : IController<V1Service>, IFinalizer<V1Service>
{
    private readonly Channel<string> _calls = Channel.CreateUnbounded<string>();

    public string Identifier => "k8sconsul.io/test";

    public Func<V1Service, TimeSpan?> OnReconcile { get; set; } = _ => null;

    public Func<V1Service, TimeSpan?> OnFinalize { get; set; } = _ => null;

    /// <summary>The next call that no one asked for yet, such as "reconcile a".</summary>
    public Task<string> NextCallAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout);

    public Task<TimeSpan?> ReconcileAsync(V1Service entity, CancellationToken cancellation) => Call("reconcile", entity, OnReconcile);

    public Task<TimeSpan?> FinalizeAsync(V1Service entity, CancellationToken cancellation) => Call("finalize", entity, OnFinalize);

    private async Task<TimeSpan?> Call(string verb, V1Service entity, Func<V1Service, TimeSpan?> act)
    {
        await Task.Yield();
        _calls.Writer.TryWrite($"{verb} {entity.Metadata.Name}");
        return act(entity);
    }
}
