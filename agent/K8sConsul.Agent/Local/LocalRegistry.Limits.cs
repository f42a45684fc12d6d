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

    /// <summary>Each check repeats the name and tags of its service: in its file, in the catalog, and in what a sync reads.</summary>
    private const long RepeatedBytesMax = 16 * 1024 * 1024;

    /// <summary>So much of a check's copy is ordinary, and does not count.</summary>
    private const int OrdinaryCopyBytes = 1024;

    /// <summary>A service whose copies take no more is always accepted, so that another one cannot shut it out.</summary>
    private const int OrdinaryServiceBytes = 64 * 1024;

    /// <summary>What a tag takes in parsed JSON, besides its text.</summary>
    private const int TagBytes = 64;

    private Refusal? RefuseUnstorable(LocalService service, List<LocalCheck> checks) =>
        RefuseUnstorable("service", service.Id, service.Record, check: null)
        ?? RefuseCopies(service.Id, BytesOfCopy(service.Record.Service, service.Record.Tags), checks.Select(static check => check.Id))
        ?? checks.Select(check => RefuseUnstorableAlone(check.Record)).FirstOrDefault(static refusal => refusal is not null);

    private Refusal? RefuseUnstorable(CheckRecord check) =>
        RefuseUnstorableAlone(check) ?? RefuseCopies(check.ServiceId, BytesOfCopy(check.ServiceName, check.ServiceTags), [check.CheckId]);

    private Refusal? RefuseUnstorableAlone(CheckRecord check) =>
        RefuseUnstorable("check", check.CheckId, service: null, check with { ServiceTags = [] });

    /// <summary>Bounds the sum over all of the agent's checks, because one sync reads them all.</summary>
    private Refusal? RefuseCopies(string serviceId, long copyBytes, IEnumerable<string> checkIds)
    {
        if (copyBytes == 0)
        {
            return null;
        }

        LocalSnapshot now = _state.Current;
        long own = copyBytes * now.ChecksOf(serviceId).Select(static check => check.Id).Union(checkIds, StringComparer.Ordinal).Count();
        if (own <= OrdinaryServiceBytes)
        {
            return null;
        }

        long others = now.Checks.Values
            .Where(check => check.ServiceId != serviceId)
            .Sum(static check => BytesOfCopy(check.Record.ServiceName, check.Record.ServiceTags));
        if (own + others <= RepeatedBytesMax)
        {
            return null;
        }

        return Refusal.BadRequest(FormattableString.Invariant(
            $"Each check repeats the tags of its service. This agent's would take {own + others} bytes; the limit is {RepeatedBytesMax}"));
    }

    private static long BytesOfCopy(string name, IReadOnlyList<string> tags) =>
        Math.Max(name.Length + tags.Sum(static tag => (long)TagBytes + tag.Length) - OrdinaryCopyBytes, 0);

    /// <summary>Judges the report of a TTL check by the part of its output that would be kept.</summary>
    private Refusal? RefuseUnstorableOutput(string checkId, string output)
    {
        if (Math.Min(output.Length, _options.CheckOutputBytesMax) <= UnjudgedOutputLengthMax
            || _state.Options.DiscardCheckOutput
            || _state.Current.Checks.GetValueOrDefault(checkId) is not { Definition: { } definition } check)
        {
            return null;
        }

        string kept = CheckOutput.Cut(output, CheckOutput.BytesMaxOf(definition, _options.CheckOutputBytesMax));
        return RefuseUnstorableAlone(check.Record with { Output = kept });
    }

    private Refusal? RefuseUnstorable(string noun, string id, ServiceRecord? service, CheckRecord? check)
    {
        if (_options.FindPathMistake(id) is { } mistake)
        {
            return Refusal.BadRequest($"The ID of the {noun} could not be deregistered: {mistake}");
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
