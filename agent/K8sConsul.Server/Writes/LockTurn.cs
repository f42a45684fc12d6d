using K8sConsul.Clustering.Locks;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Server.Writes;

/// <summary>The verdict of the <see cref="LockGate"/>. Dispose it when the command is applied or refused.</summary>
internal readonly struct LockTurn : IDisposable
{
    private readonly LockGate? _gate;
    private readonly List<LockAttempt>? _attempts;

    /// <summary>The attempts have begun, and other attempts at their keys wait.</summary>
    public LockTurn(LockGate gate, List<LockAttempt> attempts)
    {
        _gate = gate;
        _attempts = attempts;
    }

    public LockTurn(ApplyOutcome withheld) => Withheld = withheld;

    /// <summary>Not null if the command cannot get its keys, and is therefore not proposed.</summary>
    public ApplyOutcome? Withheld { get; }

    public void Dispose() => _gate?.End(_attempts!);
}
