using K8sConsul.Loops;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>Where services come from: the containers of a Docker engine, or the pods of a Kubernetes node.</summary>
internal interface IServiceSource
{
    /// <summary>Why <see cref="Read"/> may be out of date or incomplete; null while the source is followed. It never waits.</summary>
    string? Failure { get; }

    /// <summary>What is wanted at a time. Null before the first complete list, when an absent container or pod says nothing.</summary>
    DesiredState? Read(DateTimeOffset now);

    /// <summary>The loops that follow the source.</summary>
    /// <param name="changed">Called after each change, from any thread; returns at once.</param>
    IEnumerable<Loop> Follow(Action changed);

    /// <summary>Tells an owner why one of its services is not registered, if the source has a way to. The caller logs it.</summary>
    /// <param name="reason">One word for programs.</param>
    void Warn(string owner, string reason, string message)
    {
    }
}
