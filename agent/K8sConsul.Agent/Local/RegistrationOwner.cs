namespace K8sConsul.Agent.Local;

/// <summary>Who registered a service or check. It decides which token writes it to the catalog, and may remove it.</summary>
internal sealed record RegistrationOwner(string Token, RegistrationSource Source)
{
    /// <summary>Omits the token, which must not appear in a log line.</summary>
    public override string ToString() => Source.ToString();
}
