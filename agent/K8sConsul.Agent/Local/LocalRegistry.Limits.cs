using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Http;
using K8sConsul.Clustering.Sync;
using K8sConsul.Server.Catalog;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>
/// Refuses a request of the API that no server would store. What a file or the data directory has is not refused, so that the agent
/// starts; the sync reports it.
/// </summary>
/// <remarks>A service and each of its checks are judged alone, because the sync sends them one by one if it must.</remarks>
public sealed partial class LocalRegistry
{
    /// <summary>A shorter output cannot matter, and reports are too frequent to be encoded for nothing.</summary>
    private const int UnjudgedOutputLengthMax = 64 * 1024;

    private Refusal? RefuseUnstorable(LocalService service, List<LocalCheck> checks) =>
        RefuseUnstorable("service", service.Id, service.Record, check: null)
        ?? checks.Select(check => RefuseUnstorable(check.Record)).FirstOrDefault(static refusal => refusal is not null);

    private Refusal? RefuseUnstorable(CheckRecord check) =>
        RefuseUnstorable("check", check.CheckId, service: null, check with { ServiceTags = [] });

    /// <summary>Judges the report of a TTL check by the part of its output that would be kept.</summary>
    private Refusal? RefuseUnstorableOutput(string checkId, string output)
    {
        if (Math.Min(output.Length, _options.CheckOutputBytesMax) <= UnjudgedOutputLengthMax
            || _state.Options.DiscardCheckOutput
            || _state.Current.Checks.GetValueOrDefault(checkId) is not { Definition: { } definition } check)
        {
            return null;
        }

        string kept = CheckScheduler.Cut(output, CheckScheduler.OutputMaxOf(definition, _options.CheckOutputBytesMax));
        return RefuseUnstorable(check.Record with { Output = kept });
    }

    private Refusal? RefuseUnstorable(string noun, string id, ServiceRecord? service, CheckRecord? check)
    {
        if (!ExactPaths.Fits(id))
        {
            return Refusal.BadRequest(FormattableString.Invariant(
                $"The ID of the {noun} could not be deregistered: the limit is {ExactPaths.NameBytesMax} bytes in a URL"));
        }

        var request = new RegisterRequest
        {
            Node = _state.Options.NodeName,
            SkipNodeUpdate = true,
            Service = service,
            Checks = check is null ? [] : [check],
        };
        return RegistrationLimits.FindRefusal(request) is { } reason
            ? Refusal.BadRequest($"The servers cannot store the {noun}: {reason}")
            : null;
    }
}
