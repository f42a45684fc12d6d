namespace K8sConsul.Proxy.Serving;

/// <summary>What the steps of an API gateway make of a request that is only explained. It is not forwarded, counted or logged.</summary>
/// <param name="UsesTls">Its client is assumed to have made the right handshake.</param>
internal sealed record DryRun(bool UsesTls)
{
    public List<GuardVerdict> Verdicts { get; } = [];

    public List<ExplainedDestination> Destinations { get; } = [];

    /// <summary>That of the first guard that refuses. The later ones are still asked.</summary>
    public LocalReply? Refusal { get; private set; }

    /// <param name="refusal">Null if the request passes.</param>
    public void Add(string kind, string owner, LocalReply? refusal)
    {
        Refusal ??= refusal;
        Verdicts.Add(new GuardVerdict { Kind = kind, Owner = owner, Status = refusal?.Status ?? 0, Cause = refusal?.Cause ?? "" });
    }
}
