namespace K8sConsul.Operator.Reconcilers;

/// <summary>The condition MeshCaReady. A cluster has it once it has had <c>spec.mesh.ca</c>, or a problem with Vault.</summary>
internal sealed record MeshCaReport(string Reason, string Message, bool IsReady = false)
{
    public const string Condition = "MeshCaReady";
}
