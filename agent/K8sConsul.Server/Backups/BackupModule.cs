using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Snapshots;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Backups;

/// <summary>The scheduled backups of this server, if it has any. Their state is part of the overview, so it has no routes.</summary>
internal sealed class BackupModule : IServerModule<BackupModule>
{
    private readonly BackupRunner? _runner;
    private readonly List<Loop> _loops = [];

    public BackupModule(ServerContext server, ClusterParts cluster, SnapshotModule snapshots)
    {
        if (server.Options.Backup is not { } options)
        {
            return;
        }

        var source = new RaftBackupSource(server.Options, cluster, snapshots.Endpoints);
        var runner = new BackupRunner(options, source, server.Time, server.Loggers.CreateLogger<BackupRunner>());
        _runner = runner;
        _loops.Add(new Loop("backups", runner.RunSavesAsync));
        server.Metrics.Registry.Gauge("backup.age", () => (float)runner.Saving.Age.TotalSeconds);
        if (options.CopyAsync is BackupCopier copyAsync)
        {
            _loops.Add(new Loop("backup copies", stop => runner.RunCopiesAsync(copyAsync, stop)));
            server.Metrics.Registry.Gauge("backup.copy_age", () => (float)runner.Copying.Age.TotalSeconds);
        }
    }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<BackupModule> bind) => [];

    public IEnumerable<Loop> ServerLoops() => _loops;

    public BackupReport? ReportSaves() => _runner?.Saving.Report();

    public BackupReport? ReportCopies() => _runner?.ReportCopies();
}
