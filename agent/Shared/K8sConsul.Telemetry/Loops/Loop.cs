namespace K8sConsul.Loops;

/// <summary>Declares background work for a <see cref="LoopOwner"/>.</summary>
/// <param name="Name">Appears in the log and in findings, so it must contain no secret. Several loops may share it.</param>
/// <param name="RunAsync">
/// Runs until its token is cancelled. It is called again after a failure, unless <see cref="EndsProcess"/> is set. The token is also
/// cancelled when the call has ended.
/// </param>
public sealed record Loop(string Name, Func<CancellationToken, Task> RunAsync)
{
    /// <summary>Tells loops of one name apart in the log, such as the address of a listener. Findings do not show it.</summary>
    public string? Subject { get; init; }

    /// <summary>Whether the work can be complete. Otherwise it is a failure to return before the token is cancelled.</summary>
    public bool MayFinish { get; init; }

    /// <summary>Whether a failure ends the process. Set it if the loop cannot start again from the state that a failure leaves.</summary>
    public bool EndsProcess { get; init; }

    /// <summary>
    /// Returns true for an exception that is part of normal operation, such as the end of a leader's term. The loop then starts again
    /// after the shortest pause, and the owner reports nothing.
    /// </summary>
    public Func<Exception, bool>? Tolerates { get; init; }
}
