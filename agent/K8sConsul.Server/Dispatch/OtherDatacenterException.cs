namespace K8sConsul.Server.Dispatch;

/// <summary>The body of a call names another datacenter, which has to answer it. Thrown where the body is read.</summary>
public sealed class OtherDatacenterException(string datacenter) : Exception($"datacenter {datacenter} has to answer")
{
    public string Datacenter { get; } = datacenter;
}
