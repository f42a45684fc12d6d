namespace K8sConsul.Agent.Local;

/// <summary>Who had registered a service or check that is now deleted. It decides which token may remove it from the catalog.</summary>
internal sealed record RegistrationOwner(string Token, RegistrationSource Source)
{
    /// <summary>Omits the token, which must not appear in a log line.</summary>
    public override string ToString() => Source.ToString();
}
