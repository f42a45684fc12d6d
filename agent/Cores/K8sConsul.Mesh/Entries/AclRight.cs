namespace K8sConsul.Mesh;

public enum AclScope
{
    Service,
    Intentions,
    Mesh,
}

/// <summary>A permission that an operation requires.</summary>
/// <param name="Name">The service; for intentions also <c>*</c>. Has no meaning for <see cref="AclScope.Mesh"/>.</param>
public readonly record struct AclRight(AclScope Scope, string Name, bool Write);
