using K8sConsul.Clustering.Replicas;
using K8sConsul.Timing;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// Whether this server's state is known to differ from that of the majority. While it is, the server takes part in Raft as before, but
/// nothing may respond from its state, act on it, or copy it to another server. Any thread may read it.
/// </summary>
public sealed class Quarantine
{
    private readonly ChangeSignal _changed = new();
    private volatile QuarantineMark? _mark;

    /// <summary>Null unless the server is quarantined.</summary>
    public QuarantineMark? Mark => _mark;

    public bool IsActive => _mark is not null;

    /// <summary>Begins, renews or, with null, ends the quarantine. Storing that is up to the caller.</summary>
    internal void Set(QuarantineMark? mark)
    {
        _mark = mark;
        _changed.Set();
    }

    /// <summary>Completes when <see cref="IsActive"/> has that value.</summary>
    internal async Task WaitAsync(bool isActive, CancellationToken cancellationToken)
    {
        for (Task changed = _changed.Next; IsActive != isActive; changed = _changed.Next)
        {
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Wraps a leader duty, so that a quarantine cancels it as the end of a term does. It starts anew afterwards.</summary>
    internal Func<CancellationToken, Task> Suspending(Func<CancellationToken, Task> duty) => async cancellationToken =>
    {
        do
        {
            await WaitAsync(isActive: false, cancellationToken).ConfigureAwait(false);
        }
        while (!await Interruptions.TryFinishAsync(duty, stop => WaitAsync(isActive: true, stop), cancellationToken).ConfigureAwait(false));
    };
}
