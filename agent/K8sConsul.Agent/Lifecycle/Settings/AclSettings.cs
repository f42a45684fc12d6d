using K8sConsul.Agent.Configuration;
using K8sConsul.Server.Authorization;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for access control.</summary>
internal static class AclSettings
{
    public static AclOptions Of(AgentContext agent)
    {
        AclConfig acl = agent.Config.Acl;
        IdentityConfig identity = agent.Config.Identity;
        return new AclOptions
        {
            IsEnabled = acl.Enabled,
            NodeName = identity.NodeName,
            AllowsByDefault = acl.AllowsByDefault,
            EnableKeyListPolicy = acl.EnableKeyListPolicy,
            InitialManagement = acl.InitialManagementToken,
            PrimaryDatacenter = string.Equals(identity.PrimaryDatacenter, identity.Datacenter, StringComparison.Ordinal) ? string.Empty : identity.PrimaryDatacenter,
            ReplicatesTokens = acl.ReplicatesTokens,
            ReplicationToken = () => agent.Tokens.Replication,
            TokenTtl = acl.TokenTtl,
            DownPolicy = acl.DownPolicy,
        };
    }
}
