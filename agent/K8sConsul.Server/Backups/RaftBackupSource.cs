using K8sConsul.Raft;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Snapshots;
using K8sConsul.State.Joining;

namespace K8sConsul.Server.Backups;

/// <summary>This server's replica as the source of backups. It needs no token, and costs the leader one read index.</summary>
internal sealed class RaftBackupSource(ConsulServerOptions options, ClusterParts cluster, SnapshotEndpoints snapshots) : IBackupSource
{
    /// <summary>With the cluster ID, a rebuilt cluster never prunes its predecessor's files. Servers may share a folder.</summary>
    /// <remarks>A name that a joining machine may have needs no quotes, and leaves room for the rest in 255 bytes.</remarks>
    public static string NameOf(string nodeName, string nodeId, ClusterId id) =>
        $"{(JoinTokenRules.FindNameError(nodeName) is null ? nodeName : nodeId)}-{id}";

    public async Task<string> NameAsync(CancellationToken cancellationToken) =>
        NameOf(options.NodeName, options.NodeId, await cluster.Raft.History.Identified.WaitAsync(cancellationToken).ConfigureAwait(false));

    public BackupSchedule Schedule(TimeSpan interval) =>
        BackupSchedule.Of(interval, options.NodeId, cluster.Raft.View.Configuration.Servers.Select(static server => server.Id.Value!));

    public async Task<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        if (cluster.Raft.Quarantine.IsActive)
        {
            return "the server is quarantined, because its data differs from that of most servers";
        }

        if (cluster.Raft.View.Leader.IsNone)
        {
            return "the server knows no leader";
        }

        if (!await cluster.Gate.TryBecomeFreshAsync(cancellationToken).ConfigureAwait(false))
        {
            return "the server cannot catch up with a leader";
        }

        return cluster.Location.UsesSource ? "the server relays to HashiCorp's servers, which have the data" : null;
    }

    public Task WriteAsync(Stream output, CancellationToken cancellationToken) => snapshots.WriteArchiveAsync(output, cancellationToken);
}
