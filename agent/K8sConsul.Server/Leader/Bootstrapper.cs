using Grpc.Core;
using K8sConsul.Gossip;
using K8sConsul.Grpc;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Settings;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>
/// Forms a new cluster once the expected number of servers have found each other by gossip. Each server writes the initial Raft
/// configuration itself, which is safe because all write the same list. No server does so if any of them already belongs to a cluster. A
/// server that arrives after others have written the list, but before any leader was elected, copies their list. Until a majority has the
/// list, an election needs the votes of all servers (see VoteRule in K8sConsul.Raft).
/// </summary>
public sealed partial class Bootstrapper(
    ConsulServerOptions options, RaftHost raft, RpcPool pool, Func<MemberList> members, TimeProvider time, ILogger<Bootstrapper> logger) : IAsyncDisposable
{
    private const int PeerAttemptsMax = 6;

    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(5);
    private static readonly ExponentialBackoff PeerBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(32));

    private readonly CancellationTokenSource _stopping = new();

    private readonly WakeSignal _changed = new();
    private Task _running = Task.CompletedTask;
    private long _changeCount;
    private long _processedCount;

    /// <summary>There is nothing left to do: a cluster was formed or found, or the server stops.</summary>
    internal bool HasEnded => _running.IsCompleted;

    /// <summary>Whether all changes so far have been processed.</summary>
    internal bool IsIdle => Volatile.Read(ref _processedCount) == Volatile.Read(ref _changeCount);

    public void Start()
    {
        if (options.BootstrapExpect > 0)
        {
            _running = RunAsync(_stopping.Token);
        }
    }

    /// <summary>Signals that a gossip member has changed, so all expected servers may now be present.</summary>
    public void Notify()
    {
        Interlocked.Increment(ref _changeCount);
        _changed.Wake();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            Notify();
            while (true)
            {
                await _changed.WaitAsync(limit: null, time, cancellationToken).ConfigureAwait(false);
                long changeCount = Volatile.Read(ref _changeCount);
                if (raft.Applied.Last.Index.Value > 0 || !raft.View.Configuration.IsEmpty || await TryAsync(cancellationToken).ConfigureAwait(false))
                {
                    return;
                }

                Volatile.Write(ref _processedCount, changeCount);
            }
        }
        catch (OperationCanceledException)
        {
            // The server is stopping.
        }
        catch (ConsensusException)
        {
            // The Raft loop has ended, and its own task reports the reason.
        }
    }

    /// <returns>True when there is nothing left to do: the cluster was formed, or one exists.</returns>
    private async Task<bool> TryAsync(CancellationToken cancellationToken)
    {
        var servers = new List<ServerParts>();
        foreach (Member member in members().All)
        {
            if (!ServerParts.TryParse(member, out ServerParts server)
                || !string.Equals(server.Datacenter, options.Datacenter, StringComparison.Ordinal)
                || member.Status != MemberStatus.Alive)
            {
                continue;
            }

            if (server.Expect != 0 && server.Expect != options.BootstrapExpect)
            {
                LogExpectConflict(server.Name, server.Expect);
                return false;
            }

            if (server.Bootstrap)
            {
                LogBootstrapPeer(server.Name);
                return false;
            }

            servers.Add(server);
        }

        if (servers.Count(s => !s.NonVoter) < options.BootstrapExpect)
        {
            return false;
        }

        if (servers.Select(s => s.Id).Distinct(StringComparer.Ordinal).Count() < servers.Count
            || servers.Select(s => s.RpcAddress).Distinct().Count() < servers.Count
            || servers.Exists(s => s.Id.Length == 0))
        {
            LogAlike();
            return false;
        }

        RaftConfiguration? forming = null;
        foreach (ServerParts server in servers.Where(s => !string.Equals(s.Id, options.NodeId, StringComparison.Ordinal)))
        {
            PeersReply? peers = await FetchPeersAsync(server, cancellationToken).ConfigureAwait(false);
            if (peers is null)
            {
                // The unreachable server may already belong to a cluster, so the only safe choice is to ask again.
                Notify();
                return false;
            }

            // A development agent is in bootstrap mode without having the tag.
            if (peers.Looking || peers.Founding)
            {
                LogBootstrapPeer(server.Name);
                return false;
            }

            if (peers.Addresses.Count == 0)
            {
                continue;
            }

            if (!RaftConfiguration.TryDecode(peers.Forming.Memory, out RaftConfiguration? theirs, out _) || !theirs.IsVoter(options.Raft.Self))
            {
                LogExistingCluster(server.Name);
                return true;
            }

            forming ??= theirs;
        }

        // All servers must write the same list, but each may have seen different read replicas. So the list has only voters, and the leader
        // adds the replicas later.
        RaftConfiguration configuration = forming ?? new RaftConfiguration(servers
            .Where(server => !server.NonVoter)
            .Select(server => new RaftServer(new ServerId(server.Id), server.RpcAddress.ToString())));
        LogBootstrapping(string.Join(',', configuration.Servers.Select(s => s.Address)));
        await raft.BootstrapAsync(configuration).ConfigureAwait(false);
        return true;
    }

    /// <returns>Null when the server cannot be reached.</returns>
    private async Task<PeersReply?> FetchPeersAsync(ServerParts server, CancellationToken cancellationToken)
    {
        for (int attempt = 0; attempt < PeerAttemptsMax; attempt++)
        {
            try
            {
                return await pool.Client(server.RpcAddress.ToString())
                    .PeersAsync(new PeersRequest(), deadline: DateTime.UtcNow + PeerTimeout, cancellationToken: cancellationToken)
                    .AnswerAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException failure)
            {
                LogPeerUnreachable(server.Name, failure.Status.Detail);
                await Task.Delay(PeerBackoff.Pause(attempt), time, cancellationToken).ConfigureAwait(false);
            }
        }

        return null;
    }

    [LoggerMessage(1301, LogLevel.Information, "found expected number of peers, attempting bootstrap: peers={Peers}")]
    private partial void LogBootstrapping(string peers);

    [LoggerMessage(1302, LogLevel.Error, "Member has a conflicting expect value. All nodes should expect the same number.: member={Member} expect={Expect}")]
    private partial void LogExpectConflict(string member, int expect);

    [LoggerMessage(1303, LogLevel.Error, "Member has bootstrap mode. Expect disabled.: member={Member}")]
    private partial void LogBootstrapPeer(string member);

    [LoggerMessage(1304, LogLevel.Information, "Existing Raft peers reported by server, disabling bootstrap mode: server={Server}")]
    private partial void LogExistingCluster(string server);

    [LoggerMessage(1306, LogLevel.Error, "Members without an ID, or with the same ID or address, cannot form a cluster.")]
    private partial void LogAlike();

    [LoggerMessage(1305, LogLevel.Error, "Failed to confirm peer status for server (will retry).: server={Server} error={Error}")]
    private partial void LogPeerUnreachable(string server, string error);
}
