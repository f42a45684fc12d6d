using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for the gossip pools.</summary>
internal static class GossipSettings
{
    public static GossipPoolOptions Lan(RuntimeConfig config, string nodeId, RestartSettings? restart = null)
    {
        string data = config.Identity.DataDirectory;
        return new GossipPoolOptions
        {
            Name = config.Identity.NodeName,
            Pool = "lan",
            BindAddress = config.Addresses.SerfLanBind.Address,
            BindPort = (ushort)config.Addresses.SerfLanBind.Port,
            AdvertiseAddress = config.Addresses.SerfLanAdvertise.Address,
            AdvertisePort = config.Ports.SerfLan == PortConfig.AnyFree ? null : (ushort)config.Addresses.SerfLanAdvertise.Port,

            // Servers of this datacenter reach each other without what forwards ports from outside.
            Tags = Tags(config, nodeId, config.Addresses.RpcAdvertise, config.Addresses.SerfWanBind?.Port ?? 0, restart),
            Gossip = Timing(GossipOptions.Lan, config.Gossip.Lan, config.Gossip) with { ReconnectTimeout = config.Gossip.ReconnectTimeoutLan },
            EncryptKey = config.Gossip.EncryptKey,
            KeyringFile = data.Length == 0 || config.Gossip.DisableKeyringFile ? null : Path.Combine(data, "serf", "local.keyring"),
            SnapshotFile = data.Length == 0 ? null : Path.Combine(data, "serf", "local.snapshot"),
            RejoinAfterLeave = config.Server.RejoinAfterLeave,
            AllowedCidrs = config.Addresses.SerfLanAllowed,
            MergeRule = ConsulMergeRules.Lan(config.Identity.Datacenter, nodeId, config.Identity.NodeName),
        };
    }

    /// <returns>Null where there is no WAN pool: on clients, and on servers that have switched it off.</returns>
    public static GossipPoolOptions? Wan(RuntimeConfig config, string nodeId)
    {
        if (!config.Server.Enabled || config.Addresses.SerfWanBind is not { } bind)
        {
            return null;
        }

        string data = config.Identity.DataDirectory;
        return new GossipPoolOptions
        {
            Name = $"{config.Identity.NodeName}.{config.Identity.Datacenter}",
            Pool = "wan",
            BindAddress = bind.Address,
            BindPort = (ushort)bind.Port,
            AdvertiseAddress = config.Addresses.SerfWanAdvertise!.Value.Address,
            AdvertisePort = (ushort)config.Addresses.SerfWanAdvertise.Value.Port,
            Tags = Tags(config, nodeId, config.Addresses.RpcWanAdvertise, wanPort: 0, restart: null),
            Gossip = Timing(GossipOptions.Wan, config.Gossip.Wan, config.Gossip) with { ReconnectTimeout = config.Gossip.ReconnectTimeoutWan },
            EncryptKey = config.Gossip.EncryptKey,
            KeyringFile = data.Length == 0 || config.Gossip.DisableKeyringFile ? null : Path.Combine(data, "serf", "remote.keyring"),
            SnapshotFile = data.Length == 0 ? null : Path.Combine(data, "serf", "remote.snapshot"),
            RejoinAfterLeave = config.Server.RejoinAfterLeave,
            AllowedCidrs = config.Addresses.SerfWanAllowed,
            MergeRule = ConsulMergeRules.Wan(),
        };
    }

    /// <summary>The pools of an agent whose node ID is not known yet. Any ID will do, because all have one length.</summary>
    public static IReadOnlyList<GossipPoolOptions> Preview(RuntimeConfig config, RestartSettings restart)
    {
        string nodeId = Guid.Empty.ToString();
        GossipPoolOptions lan = Lan(config, nodeId, restart);
        return Wan(config, nodeId) is { } wan ? [lan, wan] : [lan];
    }

    /// <summary>Consul's text for a pool that cannot start.</summary>
    /// <param name="pool">As in <see cref="GossipPoolOptions.Pool"/>.</param>
    public static string WhyNoPool(RuntimeConfig config, string pool, string reason) => config.Server.Enabled
        ? $"Failed to start Consul server: Failed to start {pool.ToUpperInvariant()} Serf: {reason}"
        : $"Failed to start Consul client: Failed to start {pool} serf: {reason}";

    public static string WhyNoKeyring(string reason) => "Failed to configure keyring: " + reason;

    /// <summary>An interval that is not positive becomes that of the profile, because a pool would repeat its round without end.</summary>
    private static GossipOptions Timing(GossipOptions profile, GossipTiming timing, GossipConfig gossip) => profile with
    {
        GossipInterval = timing.GossipInterval > TimeSpan.Zero ? timing.GossipInterval : profile.GossipInterval,
        GossipNodes = timing.GossipNodes,
        ProbeInterval = timing.ProbeInterval > TimeSpan.Zero ? timing.ProbeInterval : profile.ProbeInterval,
        ProbeTimeout = timing.ProbeTimeout,
        SuspicionMult = timing.SuspicionMultiplier,
        RetransmitMult = timing.RetransmitMultiplier,
        VerifyIncoming = gossip.VerifyIncoming,
        VerifyOutgoing = gossip.VerifyOutgoing,
        Coordinates = !gossip.DisableCoordinates,
    };

    /// <param name="rpc">Where the members of the pool call this agent, if it is a server.</param>
    /// <param name="wanPort">Which the members of the LAN pool are told; 0 for none.</param>
    private static IReadOnlyDictionary<string, string> Tags(
        RuntimeConfig config, string nodeId, ClusterEndpoint rpc, int wanPort, RestartSettings? restart)
    {
        var tags = new ConsulTags
        {
            Datacenter = config.Identity.Datacenter,
            NodeId = nodeId,
            Build = ProductVersion.Compatible + ":",
            Release = Contracts.ConsulVersion.Product,
            Acls = config.Acl.Enabled ? "1" : "0",
            HasRegistrator = restart?.HasRegistrator ?? false,
            RestartGrace = restart?.Grace ?? TimeSpan.Zero,
            RunId = restart?.RunId ?? string.Empty,
            ReconnectTimeout = config.Gossip.AdvertiseReconnectTimeout > TimeSpan.Zero ? config.Gossip.AdvertiseReconnectTimeout : null,
        };
        return config.Server.Enabled
            ? tags.ForServer(rpc.Port, config.Server.Bootstrap, config.Server.BootstrapExpect, wanPort, config.Server.ReadReplica)
            : tags.ForClient();
    }
}
