using System.Net.Security;

namespace K8sConsul.Server.Settings;

/// <summary>How a server reaches the servers of HashiCorp's Consul that it relays to (<c>migration</c>).</summary>
/// <param name="Addresses">Their HTTP APIs, each with a scheme, a host and a port. There is at least one.</param>
/// <param name="TokenFile">Has a token with <c>acl:read</c>; empty without ACLs.</param>
/// <param name="Tls">Makes the options of one handshake.</param>
public sealed record MigrationOptions(IReadOnlyList<Uri> Addresses, string TokenFile, Func<SslClientAuthenticationOptions> Tls);
