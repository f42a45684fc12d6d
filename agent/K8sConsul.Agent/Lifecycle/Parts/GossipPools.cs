using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Reporting;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The agent among others: the pool of its datacenter, and on servers that of all datacenters.</summary>
internal sealed partial class GossipPools : IAgentPart
{
    /// <summary>The user event by which an elected server tells the others.</summary>
    public const string NewLeaderEvent = "consul:new-leader";

    private readonly AgentContext _agent;
    private readonly ILogger _logger;

    public GossipPools(AgentContext agent)
    {
        _agent = agent;
        _logger = agent.Logger;
        Foreign = new ForeignServers(
            static (server, timeout) => HashiCorpRpc.ProbeAsync(server.RpcAddress.ToEndPoint(), server.UseTls, timeout),
            agent.Time,
            _logger)
        {
            Datacenter = agent.Source.Datacenter,
            OnFound = () => Lan!.NoteMemberIdentified(),
        };
        Duplicates = new DuplicateMembers(
            () => Lan!.Members,
            name => Lan!.Suspects.ContainsKey(name),
            (peer, cancellationToken) => Lan!.ReadMembersAsync(peer, cancellationToken));
        Lan = Pool(GossipSettings.Lan(agent.Config, agent.NodeId, agent.Restart) with
        {
            ForeignServers = Foreign,
            PeerRefused = agent.Config.Server.Enabled ? WatchRefusals().Take : null,
            PeerListed = Duplicates.Take,
        });
        Wan = GossipSettings.Wan(agent.Config, agent.NodeId) is { } wan ? Pool(wan) : null;
        BlockedUdp.ReportTo(agent.Jobs, Lan, Wan);
        agent.Jobs.Probe(JobKinds.AdvertisedAddress, () => UnreachableAddress.FindError(Lan));
        if (agent.Config.Server.Migration.IsEnabled)
        {
            Lan.SetInitialTag(ConsulTags.MigrationTag, agent.Config.Server.Migration.SourceDigest());
            Foreign.Expect();
        }
    }

    public string Name => "gossip";

    /// <summary>Of both pools. The WAN pool admits them, since it has no effect on Raft.</summary>
    public ForeignServers Foreign { get; }

    public GossipPool Lan { get; }

    /// <summary>Those of the LAN pool.</summary>
    public DuplicateMembers Duplicates { get; }

    /// <summary>Null on clients, and on servers that have switched it off.</summary>
    public GossipPool? Wan { get; }

    public IReadOnlyList<GossipPool> All => Wan is null ? [Lan] : [Lan, Wan];

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        string pool = "lan";
        try
        {
            await Lan.StartAsync(cancellationToken).ConfigureAwait(false);
            if (Wan is not null)
            {
                pool = "wan";
                await Wan.StartAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (KeyringException failure)
        {
            throw new AgentFailedException(GossipSettings.WhyNoKeyring(failure.Message), failure);
        }
        catch (GossipStartException failure)
        {
            // Consul's WAN pool opens its ports itself, so its error lacks the prefix of memberlist.
            string reason = pool == "lan" ? failure.Message : failure.ListenError ?? failure.Message;
            throw new AgentFailedException(GossipSettings.WhyNoPool(_agent.Config, pool, reason), failure);
        }
    }

    public async Task StopAsync()
    {
        if (Wan is not null)
        {
            await Wan.DisposeAsync().ConfigureAwait(false);
        }

        await Lan.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>What the servers' part asks of gossip.</summary>
    public ServerGossip ForServer() => new(
        () => Foreign.Without(Lan.Members),
        () => Lan.Suspects,
        Lan.NextMembersAsync,
        () => [.. (Wan?.Members.All ?? []).Select(m => new WideAreaMember(m, Wan!.CoordinateOf(m.Name), Foreign.IsForeign(m)))],
        stop => Lan.SendUserEventAsync(NewLeaderEvent, Encoding.UTF8.GetBytes(_agent.Source.Node), coalesce: false, stop),
        ForceLeaveAsync,
        Foreign.IsForeignAsync)
    {
        FindOwnRefusalAsync = Lan.FindIdentityRefusalAsync,
        ForeignAddresses = () => [.. Foreign.AddressesIn(Lan.Members)],
        Keys = () => Lan.LocalKeys,
        HasForeignServers = HasLiveForeignServer,
        NextWanMembersAsync = () => Wan?.NextMembersAsync() ?? new TaskCompletionSource().Task,
    };

    public bool HasLiveForeignServer() =>
        Foreign.LastFound is not null && Lan.Members.All.Any(member => member.Status == MemberStatus.Alive && Foreign.IsForeign(member));

    /// <summary>A failed server is told to have left, in every pool that knows it.</summary>
    private async Task ForceLeaveAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await Lan.ForceLeaveAsync(name, prune: false, cancellationToken).ConfigureAwait(false);
            if (Wan is not null)
            {
                await Wan.ForceLeaveAsync($"{name}.{_agent.Source.Datacenter}", prune: false, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (GossipException failure)
        {
            // The member stays failed, and autopilot comes back to it.
            LogForceLeaveFailed(name, failure.Message);
        }
    }

    private RefusedMembers WatchRefusals()
    {
        var refused = new RefusedMembers(() => Lan.Members, _agent.Time);
        _agent.Jobs.Probe(JobKinds.Rejoin, refused.FindError);
        return refused;
    }

    private GossipPool Pool(GossipPoolOptions options)
    {
        bool isServer = _agent.Config.Server.Enabled;
        return new GossipPool(
            options,
            _agent.Time,
            new GossipLoggers(
                _agent.Logs.CreateLogger(LogNames.Serf(isServer, options.Pool)),
                _agent.Logs.CreateLogger(LogNames.Memberlist(isServer, options.Pool))),
            new GossipMetrics(_agent.Telemetry.Registry))
        {
            Loops = _agent.Loops,
        };
    }

    [LoggerMessage(3014, LogLevel.Warning, "failed to remove a failed server from gossip, will retry: name={Name} error={Error}")]
    private partial void LogForceLeaveFailed(string name, string error);
}
