using System.Threading.Channels;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Cluster;

/// <summary>Makes a client agent stop waiting for a frozen server, when gossip reports a new leader or a failed server.</summary>
internal sealed partial class SilentServerWatch(RpcClusterApi client, GossipPool lan, ILogger logger)
{
    private const int SuspectsMax = 16;

    /// <summary>RPC addresses to probe. If one is dropped, its requests end with their connection.</summary>
    private readonly Channel<string> _suspects = Channel.CreateBounded<string>(
        new BoundedChannelOptions(SuspectsMax) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });

    /// <summary>A client does not know who led before, so it suspects its own server unless that is the new leader.</summary>
    public void NoteLeader(string name)
    {
        if (client.Servers() is [var chosen, _, ..]
            && !string.Equals(chosen, RpcAddressOf(lan.Members.Find(name)), StringComparison.Ordinal))
        {
            _suspects.Writer.TryWrite(chosen);
        }
    }

    /// <summary>Without another server to go to, the requests may as well wait.</summary>
    public void NoteFailed(Member member)
    {
        if (RpcAddressOf(member) is { } address && client.KnownServers > 0)
        {
            _suspects.Writer.TryWrite(address);
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (string server in _suspects.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            if (await client.AbandonIfSilentAsync(server, cancellationToken).ConfigureAwait(false))
            {
                LogSilent(server);
            }
        }
    }

    private static string? RpcAddressOf(Member? member) =>
        member is not null && ServerParts.TryParse(member, out ServerParts server) ? server.RpcAddress.ToString() : null;

    [LoggerMessage(3046, LogLevel.Warning, "a server does not respond, ending the requests that wait for it: server={Server}")]
    private partial void LogSilent(string server);
}
