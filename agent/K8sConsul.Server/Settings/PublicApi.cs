namespace K8sConsul.Server.Settings;

/// <summary>How other clusters reach the HTTP API of this cluster's servers.</summary>
/// <param name="Scheme"><c>https</c> or <c>http</c>.</param>
/// <param name="Host">The address, if the port listens on only one; empty if it listens on all addresses of a server.</param>
/// <param name="Port">The port, which is the same on all servers.</param>
/// <param name="CaPem">The CAs that sign the port's certificates, as PEM; empty for the CAs that the system trusts.</param>
/// <param name="ServerName">The name to expect in the port's certificates; empty for the host of the address.</param>
public sealed record PublicApi(string Scheme, string Host, int Port, string CaPem = "", string ServerName = "");
