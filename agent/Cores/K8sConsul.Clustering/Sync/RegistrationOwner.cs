namespace K8sConsul.Clustering.Sync;

/// <summary>Who registered a service or check. It decides which token writes it to the catalog, and may remove it.</summary>
internal sealed record RegistrationOwner(string Token, RegistrationSource Source)
{
    /// <summary>The token of the request that removed it; empty for the default token, and null if no request did.</summary>
    public string? RemovalToken { get; init; }

    /// <summary>Omits the tokens, which must not appear in a log line.</summary>
    public override string ToString() => Source.ToString();
}
