namespace K8sConsul.Server.Settings;

/// <summary>How other clusters reach the HTTP API of this one's servers.</summary>
/// <param name="Scheme"><c>https</c> or <c>http</c>.</param>
/// <param name="Host">Where the port listens on one address only; empty for all addresses of a server.</param>
/// <param name="Port">The same on all servers.</param>
/// <param name="Authorities">PEM. Who signs the certificates of the port; empty for those whom the system trusts.</param>
/// <param name="ServerName">In those certificates; empty for the host of the address.</param>
public sealed record PublicApi(string Scheme, string Host, int Port, string Authorities = "", string ServerName = "");
