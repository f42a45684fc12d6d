using K8sConsul.Server.Membership;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Joining;

/// <summary>A joined machine uses gossip encryption, verified TLS and ACLs that deny, so its servers must have these.</summary>
internal static class JoinReadiness
{
    /// <param name="givesCaKey">Whether this server is to admit another server.</param>
    /// <returns>The first thing that this server lacks, or null.</returns>
    public static string? FindLack(ConsulServerOptions options, JoinSettings settings, ServerGossip gossip, bool givesCaKey)
    {
        (bool IsPresent, string Name)[] needs =
        [
            (options.Acl is { IsEnabled: true, AllowsByDefault: false }, "ACLs with default_policy = \"deny\""),
            (!options.Acl.HasPrimaryElsewhere, "to be in the primary datacenter"),
            (gossip.Keys().Count > 0, "gossip encryption"),
            (options.RpcTls is { VerifiesRpcClients: true, VerifiesServerHostname: true } && settings.Authorities.Count > 0,
                "TLS with ca_file, verify_incoming and verify_server_hostname"),
            (options.SignsForClients, "auto_encrypt.allow_tls"),
            (!givesCaKey || settings.CaKey is not null, "tls.ca_key_file"),
        ];
        return needs.FirstOrDefault(static need => !need.IsPresent).Name;
    }
}
