using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.Agent.Configuration;

/// <summary>The servers of HashiCorp's Consul that a server relays to during a migration.</summary>
public sealed record MigrationConfig
{
    /// <summary>The URLs of their HTTP APIs. Empty on a client agent.</summary>
    public IReadOnlyList<string> Source { get; init; } = [];

    public string TokenFile { get; init; } = string.Empty;

    /// <summary>Empty for <c>server.DATACENTER.DOMAIN</c>.</summary>
    public string TlsServerName { get; init; } = string.Empty;

    internal bool IsEnabled => Source.Count > 0;

    /// <summary>The same on all servers that have the same <see cref="Source"/>, in any order.</summary>
    internal string SourceDigest() =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', Source.Order(StringComparer.Ordinal)))), 0, 4);
}
