using System.Collections.Immutable;
using System.Globalization;
using K8sConsul.Go;

namespace K8sConsul.Gossip;

/// <summary>
/// The tags with which a Consul 1.8 agent describes itself to its pools. The order and the set are those of the real agent:
/// other members decide by them whether we are a server.
/// </summary>
public sealed record ConsulTags
{
    public const string ServerRole = "consul";
    public const string ClientRole = "node";

    /// <summary>The tag of the node's ID, which stays with a node wherever it is started.</summary>
    public const string Identity = "id";

    /// <summary>The tag of a server that may elect itself.</summary>
    public const string BootstrapTag = "bootstrap";

    /// <summary>The tag of K8sConsul's own release. Consul and releases before 2.1 do not have it.</summary>
    public const string ReleaseTag = "release";

    /// <summary>The tag of a server's cluster ID, or <see cref="NoCluster"/>. Consul and releases before 2.2 do not have it.</summary>
    public const string ClusterTag = "cluster";

    /// <summary>The value of <see cref="ClusterTag"/> for a server that can store an ID, and has none yet.</summary>
    public const string NoCluster = "none";

    /// <summary>The tag of a server that has <c>migration.source</c>, and so shares its pool with HashiCorp's servers.</summary>
    public const string MigrationTag = "migration";

    /// <summary>The tag of the whole mebibytes that a server's own registrations take. Without it, they take less than one.</summary>
    public const string RegisteredTag = "registered_mib";

    private const string ReconnectTimeoutTag = "rc_tm";

    public required string Datacenter { get; init; }

    /// <summary>Node ID, a UUID.</summary>
    public required string NodeId { get; init; }

    /// <summary>Version, optional metadata and revision: <c>1.8.7:</c> or <c>1.8.7:a1b2c3d4</c>.</summary>
    public required string Build { get; init; }

    /// <summary>The release of K8sConsul, such as <c>2.1.0</c>. <see cref="Build"/> is the API level. Empty omits the tag.</summary>
    public string Release { get; init; } = string.Empty;

    /// <summary>"0" off, "1" on, "2" legacy, "3" unknown.</summary>
    public string Acls { get; init; } = "0";

    /// <summary>Other members connect to the RPC port with TLS.</summary>
    public bool UseTls { get; init; }

    /// <summary>How long other members keep us after we failed; null leaves it to them. Consul: <c>advertise_reconnect_timeout</c>.</summary>
    public TimeSpan? ReconnectTimeout { get; init; }

    /// <summary>See <see cref="RestartTags.Registrator"/>.</summary>
    public bool HasRegistrator { get; init; }

    /// <summary>See <see cref="RestartTags.AdvertisedGrace"/>. Zero omits the tag.</summary>
    public TimeSpan RestartGrace { get; init; }

    /// <summary>See <see cref="RestartTags.Run"/>. Empty omits the tag.</summary>
    public string RunId { get; init; } = string.Empty;

    /// <summary>The <see cref="ReconnectTimeout"/> that a member has announced; null without a valid one.</summary>
    public static TimeSpan? ReconnectTimeoutOf(Member member) =>
        GoDuration.TryParse(member.Tag(ReconnectTimeoutTag), out TimeSpan timeout, out _) && timeout > TimeSpan.Zero ? timeout : null;

    /// <summary>Tags of a client agent.</summary>
    public ImmutableSortedDictionary<string, string> ForClient()
    {
        ImmutableSortedDictionary<string, string>.Builder tags = Common(ClientRole);
        if (ReconnectTimeout is { } timeout)
        {
            tags[ReconnectTimeoutTag] = GoDuration.Format(timeout);
        }

        if (RestartGrace > TimeSpan.Zero)
        {
            tags[RestartTags.Grace] = GoDuration.Format(RestartGrace);
        }

        if (RunId.Length > 0)
        {
            tags[RestartTags.Run] = RunId;
        }

        return tags.ToImmutable();
    }

    /// <summary>Tags of a server.</summary>
    /// <param name="rpcPort">Server RPC port.</param>
    /// <param name="bootstrap">The server may elect itself; set for <c>bootstrap_expect = 1</c> as well.</param>
    /// <param name="expect"><c>bootstrap_expect</c>; announced when above 1.</param>
    /// <param name="wanJoinPort">WAN gossip port, LAN pool only; 0 leaves it out.</param>
    /// <param name="nonVoter">A read replica.</param>
    public ImmutableSortedDictionary<string, string> ForServer(int rpcPort, bool bootstrap, int expect, int wanJoinPort, bool nonVoter = false)
    {
        ImmutableSortedDictionary<string, string>.Builder tags = Common(ServerRole);
        tags["port"] = rpcPort.ToString(CultureInfo.InvariantCulture);
        tags["raft_vsn"] = "3";
        tags["ft_fs"] = "1";
        if (bootstrap)
        {
            tags[BootstrapTag] = "1";
        }

        if (expect > 1)
        {
            tags["expect"] = expect.ToString(CultureInfo.InvariantCulture);
        }

        if (wanJoinPort > 0)
        {
            tags["wan_join_port"] = wanJoinPort.ToString(CultureInfo.InvariantCulture);
        }

        if (nonVoter)
        {
            tags["nonvoter"] = "1";
            tags["read_replica"] = "1";
        }

        if (UseTls)
        {
            tags["use_tls"] = "1";
        }

        return tags.ToImmutable();
    }

    private ImmutableSortedDictionary<string, string>.Builder Common(string role)
    {
        ImmutableSortedDictionary<string, string>.Builder tags = GossipTags.Empty.ToBuilder();
        tags["role"] = role;
        tags["dc"] = Datacenter;
        tags["segment"] = string.Empty;
        tags[Identity] = NodeId;
        tags["vsn"] = "2";
        tags["vsn_min"] = "2";
        tags["vsn_max"] = "3";
        tags["build"] = Build;
        tags["acls"] = Acls;
        if (Release.Length > 0)
        {
            tags[ReleaseTag] = Release;
        }

        if (HasRegistrator)
        {
            tags[RestartTags.Registrator] = "1";
        }

        return tags;
    }
}
