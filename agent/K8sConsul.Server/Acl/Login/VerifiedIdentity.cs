namespace K8sConsul.Server.Acl.Login;

/// <summary>The attributes that an auth method has verified. One that the credential lacks is absent.</summary>
/// <param name="Values">By name without the method's prefix: <c>team</c> for <c>value.team</c>.</param>
/// <param name="Lists">The same for attributes with several values.</param>
internal sealed record VerifiedIdentity(
    IReadOnlyDictionary<string, string> Values, IReadOnlyDictionary<string, IReadOnlyList<string>> Lists);
