using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>Runs the checks of the registry. Results go to <see cref="LocalState.UpdateCheck"/>.</summary>
public interface ICheckRunner
{
    /// <summary>Begins to run a check, valid and of a kind that this build runs, in place of one with the same id. An alias of another node asks with the token.</summary>
    void Start(string checkId, CheckDefinitionRecord definition, string token);

    /// <summary>Ends a check; a run under way gives no result any more. Unknown ids are ignored.</summary>
    void Stop(string checkId);

    /// <summary>Takes the report for a TTL check and begins its time anew.</summary>
    /// <returns>The output as kept, or null when there is no such TTL check.</returns>
    string? ReportTtl(string checkId, string status, string output);
}
