namespace K8sConsul.Extensions.Leadership;

/// <summary>Work that only one instance of an application may do at a time.</summary>
public interface ILeaderTask
{
    /// <summary>Runs for one term of leadership.</summary>
    /// <remarks>
    /// If the task returns before it is cancelled, this instance releases the lock and stops competing. If it throws,
    /// the application stops with exit code 1, unless <see cref="LeaderElectionOptions.RetryOnFailure"/> is set.
    /// </remarks>
    /// <param name="term">The lock that this instance holds.</param>
    /// <param name="cancellationToken">Cancelled as soon as the lock may be lost, and when the application stops.</param>
    /// <returns>A task that completes when the work has stopped.</returns>
    Task RunAsync(LeaderTerm term, CancellationToken cancellationToken);
}
