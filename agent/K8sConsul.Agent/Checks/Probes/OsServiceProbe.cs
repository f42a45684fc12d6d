using K8sConsul.Agent.Local;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Checks.Probes;

/// <summary>
/// Asks systemd for the state of a unit. Consul's documentation promises this for Linux; its own releases have it for Windows only.
/// As there, a state that cannot be found out is a warning.
/// </summary>
/// <param name="programs">Runs <c>systemctl</c>.</param>
public sealed class OsServiceProbe(IProbe programs) : IProbe
{
    public async Task<CheckResult> RunAsync(CheckDefinitionRecord check, int outputMax, CancellationToken stop)
    {
        CheckDefinitionRecord question = check with { ScriptArgs = ["systemctl", "is-active", "--", check.OsService] };
        CheckResult answer = await programs.RunAsync(question, outputMax, stop).ConfigureAwait(false);
        string state = answer.Output.Trim();
        CheckResult result = state switch
        {
            "active" or "reloading" or "refreshing" => CheckResult.Passing($"Service \"{check.OsService}\" is healthy"),
            "activating" => new CheckResult(CheckStatus.Warning, $"Service \"{check.OsService}\" is {state}"),
            "inactive" or "failed" or "deactivating" or "maintenance" or "unknown" => CheckResult.Critical($"Service \"{check.OsService}\" is {state}"),
            _ => new CheckResult(CheckStatus.Warning, $"Unable to find out the state of service \"{check.OsService}\": {state}"),
        };
        return result with { Output = CheckOutput.Cut(result.Output, outputMax) };
    }
}
