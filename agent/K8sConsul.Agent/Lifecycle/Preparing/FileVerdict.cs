namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>What the files of a configuration show by themselves.</summary>
/// <param name="Error">Why an agent would start with them on no machine; null if it may start.</param>
/// <param name="Warnings">In addition to those of the loader. They include what an agent would lack on this machine.</param>
public sealed record FileVerdict(string? Error, IReadOnlyList<string> Warnings);
