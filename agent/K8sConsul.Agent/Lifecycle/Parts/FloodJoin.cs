using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>
/// Brings the servers of the own datacenter into the WAN pool: it is enough that one of them joined another datacenter. Each server looks every
/// minute, and whenever a server joined the LAN pool.
/// </summary>
internal sealed partial class FloodJoin(AgentContext agent, GossipPool lan, GossipPool wan, ForeignServers foreign)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(1);

    private readonly ILogger _logger = agent.Logger;
    private readonly ItemGuard _guard = new(agent.Logger, "flood join");
    private readonly WakeSignal _joined = new();

    /// <summary>A server joined the LAN pool.</summary>
    public void ServerJoined() => _joined.Wake();

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // In the WAN pool of HashiCorp's servers, this one would get the requests of their other datacenters.
            MemberList ours = await foreign.WithoutDoubtfulAsync(lan.Members).WaitAsync(cancellationToken).ConfigureAwait(false);
            string[] missing = [.. Missing(ours, wan.Members, agent.Source.Datacenter)];

            // The job without a subject is that of the join between datacenters.
            agent.Jobs.Retain(JobKinds.WanJoin, [string.Empty, .. missing.Select(NameOf)]);
            foreach (string address in missing)
            {
                await _guard.TryAsync(address, () => JoinAsync(address, cancellationToken), cancellationToken).ConfigureAwait(false);
            }

            await _joined.WaitAsync(_interval, agent.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The WAN addresses, <c>name.datacenter/ip:port</c>, of the servers that live and that the WAN pool does not know.</summary>
    internal static IEnumerable<string> Missing(MemberList lan, MemberList wan, string datacenter)
    {
        foreach (Member member in lan.All)
        {
            if (member.Status == MemberStatus.Alive && ServerParts.TryParse(member, out ServerParts server) && server.WanJoinPort > 0)
            {
                string name = $"{server.Name}.{datacenter}";
                if (wan.Find(name) is null)
                {
                    yield return $"{name}/{new MemberAddress(member.Ip, (ushort)server.WanJoinPort)}";
                }
            }
        }
    }

    private async Task JoinAsync(string address, CancellationToken cancellationToken)
    {
        JoinResult result = await wan.JoinAsync([address], ignoreOldEvents: true, cancellationToken).ConfigureAwait(false);
        if (!result.Succeeded)
        {
            string error = result.ErrorText.Trim();
            LogFailed(address, error);

            // A server that was only starting joins by itself, long before the next attempt here.
            agent.Jobs.Probe(JobKinds.WanJoin, () => IsMissing(address) ? error : null, NameOf(address));
        }
    }

    private static string NameOf(string address) => address.Split('/')[0];

    private bool IsMissing(string address) =>
        Missing(lan.Members, wan.Members, agent.Source.Datacenter).Contains(address, StringComparer.Ordinal);

    [LoggerMessage(3044, LogLevel.Warning, "failed to bring a server of this datacenter into the WAN pool, will retry: server={Server} error={Error}")]
    private partial void LogFailed(string server, string error);
}
