namespace K8sConsul.Outcomes;

/// <summary>A listener or a certificate of a gateway, for the web UI.</summary>
/// <param name="Kind"><see cref="Listener"/> or <see cref="Certificate"/>.</param>
/// <param name="Value">The protocol and address of a listener, or the expiry of a certificate in RFC 3339.</param>
/// <param name="Error">Why it cannot be used; empty if it can.</param>
public sealed record PartFact(string Kind = "", string Name = "", string Value = "", string Error = "")
{
    public const string Listener = "listener";

    public const string Certificate = "certificate";
}
