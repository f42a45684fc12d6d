using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The result of one read. It has a value, a gap, or both if the value is partial or stale.</summary>
public sealed record Observed<T>(T? Value, Gap? Gap = null)
    where T : class
{
    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Gap))]
    public bool HasValue => Value is not null;
}
