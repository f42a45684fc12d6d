namespace K8sConsul.Mesh;

/// <summary>
/// A part of a config entry that names a service, and may add its namespace and partition. Only <c>default</c> is accepted, so both have
/// no effect. They are stored because declarative clients, such as Terraform, compare what they read with what they wrote.
/// </summary>
public abstract record TenantReference
{
    [Since(FormatVersion.Release21)]
    public string Namespace { get; init; } = string.Empty;

    [Since(FormatVersion.Release21)]
    public string Partition { get; init; } = string.Empty;
}
