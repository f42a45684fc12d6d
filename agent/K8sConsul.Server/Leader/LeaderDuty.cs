namespace K8sConsul.Server.Leader;

/// <summary>
/// A loop that runs while this server leads. It starts anew in every term. Unless it has finished, it also starts anew after a failure, a
/// quarantine or a restore, so it need not watch for any of these.
/// </summary>
/// <param name="Name">See <see cref="Loops.Loop.Name"/>.</param>
public sealed record LeaderDuty(string Name, Func<CancellationToken, Task> RunAsync)
{
    /// <inheritdoc cref="Loops.Loop.MayFinish"/>
    public bool MayFinish { get; init; }

    /// <summary>Whether it goes on through a restore, because it knows something that a restart would lose or repeat.</summary>
    public bool OutlivesRestore { get; init; }

    /// <summary>Whether it goes on while this server is quarantined. A duty that acts on the state must not.</summary>
    public bool RunsInQuarantine { get; init; }

    /// <summary>Whether it goes on while HashiCorp's servers have the data, or get it. A duty that acts on users' data must not.</summary>
    public bool RunsWhileRelaying { get; init; }
}
