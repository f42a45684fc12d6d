using System.Text.Json.Serialization;
using K8sConsul.Acl;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Reports;

/// <summary>What the leader knows about the peerings, the gateways, or the replicas of the state.</summary>
/// <param name="Count">The peerings, the healthy gateway instances, or the servers whose states were last compared.</param>
public sealed record FeatureReport(int Count, IReadOnlyList<Finding> Findings)
{
    private const int FindingsMax = 256;

    /// <summary>A detail can quote a peer's response.</summary>
    private const int DetailLengthMax = 400;

    private const string HiddenSubject = "a service that the token may not read";

    /// <summary>Stands for a report that the caller's token may not read.</summary>
    public static FeatureReport Hidden { get; } = new(0, []) { IsHidden = true };

    [JsonPropertyName("Hidden")]
    [JsonPropertyOrder(-1)]
    public bool IsHidden { get; init; }

    public IReadOnlyList<Finding> Findings { get; init; } = Findings ?? [];

    /// <param name="findings">The most important first, because a long list is cut.</param>
    internal static FeatureReport Of(int count, IEnumerable<Finding> findings) => new(count, [.. findings.Take(FindingsMax).Select(Cut)]);

    internal static FeatureReport? FromWire(ReportedFeature? wire) => wire is null
        ? null
        : Of(wire.Count, wire.Findings.Select(static it => new Finding(it.Kind, it.Subject, it.Detail) { Service = it.Service }));

    /// <summary>Keeps the findings about services that the token may not read, but not their names.</summary>
    internal FeatureReport VisibleTo(Authorizer authorizer)
    {
        return this with { Findings = [.. Findings.Select(Redact).Distinct()] };

        Finding Redact(Finding found) => found.Service.Length == 0 || authorizer.May(AclAccess.Read, AclResource.Service, found.Service)
            ? found
            : new Finding(found.Kind, HiddenSubject);
    }

    internal ReportedFeature ToWire()
    {
        var wire = new ReportedFeature { Count = Count };
        wire.Findings.AddRange(Findings.Select(static found =>
            new ReportedFinding { Kind = found.Kind, Subject = found.Subject, Detail = found.Detail, Service = found.Service }));
        return wire;
    }

    private static Finding Cut(Finding found) =>
        found.Detail.Length <= DetailLengthMax ? found : found with { Detail = found.Detail[..DetailLengthMax] };
}
