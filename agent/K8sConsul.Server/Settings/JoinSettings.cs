namespace K8sConsul.Server.Settings;

/// <summary>What a server gives to the machines that join its datacenter.</summary>
/// <param name="Domain">Without a dot at its end.</param>
/// <param name="Authorities">The certificates of the CAs that verify servers, in DER.</param>
/// <param name="CaKey">The PEM text of <c>tls.ca_key_file</c>; null without that setting.</param>
public sealed record JoinSettings(string Domain, IReadOnlyList<byte[]> Authorities, string? CaKey)
{
    public static JoinSettings None { get; } = new(string.Empty, [], CaKey: null);

    /// <summary>For logs: never the key.</summary>
    public override string ToString() => Domain;
}
