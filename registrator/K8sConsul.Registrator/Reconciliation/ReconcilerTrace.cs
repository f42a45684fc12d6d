using System.Diagnostics;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>One span for each write to the agent, for whoever listens to this source.</summary>
internal static class ReconcilerTrace
{
    public const string SourceName = "K8sConsul.Registrator";

    public static ActivitySource Source { get; } = new(SourceName);
}
