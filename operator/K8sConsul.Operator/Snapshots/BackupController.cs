using System.Globalization;
using Cronos;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.SnapshotStores;
using static K8sConsul.Operator.Snapshots.SnapshotPhase;

namespace K8sConsul.Operator.Snapshots;

/// <summary>Takes snapshots when they are due. No failure and no lost object ends the schedule.</summary>
public sealed class BackupController(KubeApi api, EventRecorder events, string ownImage, Platform platform, TimeProvider time)
    : IController<ConsulBackup>
{
    private const string InvalidSpec = "InvalidSpec";

    /// <summary>The reason of the condition while a backup whose pod was evicted waits to be repeated.</summary>
    private const string Interrupted = "Interrupted";

    // Secrets and claims are not watched, so a backup that waits for its time checks them at these intervals.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ObstacleInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private readonly SnapshotJobs _jobs = new(api, events, ownImage, platform);
    private readonly BackupVolume _volume = new(api, events);

    public async Task<TimeSpan?> ReconcileAsync(ConsulBackup entity, CancellationToken cancellation)
    {
        // The cached copy may lack the status of the previous reconcile.
        var key = ObjectKey.Of(entity);
        ConsulBackup? backup = await api.GetAsync(ConsulBackup.Resource, key.Namespace, key.Name, cancellation).ConfigureAwait(false);
        if (backup is null || backup.Metadata.Uid != entity.Metadata.Uid)
        {
            return null;
        }

        ConsulBackupStatus status = backup.Status ??= new ConsulBackupStatus();
        if (status is { Phase: Running, LastAttempt: { } started })
        {
            // Earlier releases did not record the name.
            long seconds = new DateTimeOffset(started.Ticks, TimeSpan.Zero).ToUnixTimeSeconds();
            status.Job ??= string.Create(CultureInfo.InvariantCulture, $"{key.Name}-{seconds}");
            await FollowAsync(backup, status, status.Job, cancellation).ConfigureAwait(false);
            return SnapshotJobs.PollInterval;
        }

        DateTime now = time.GetUtcNow().UtcDateTime;
        if (Validate(backup.Spec, now, out CronExpression? schedule) is { } error)
        {
            status.Next = null;
            await WriteAsync(backup, Failed, error, cancellation, InvalidSpec).ConfigureAwait(false);
            await events.RecordAsync(backup, InvalidSpec, error, isWarning: true, cancellation).ConfigureAwait(false);
            return null;
        }

        bool isInterrupted = status.Conditions?.Any(ready => ready.Reason == Interrupted) == true;
        status.Next = isInterrupted
            ? status.LastAttempt + RepeatInterval
            : Due(schedule, status.LastAttempt, backup.Metadata.CreationTimestamp ?? now);
        status.ClaimName = (LocationOf(backup) as VolumeLocation)?.ClaimName;
        if (status.Next <= now)
        {
            await StartAsync(backup, status, now, cancellation).ConfigureAwait(false);
            return SnapshotJobs.PollInterval;
        }

        if (status.Next is not null && await ReportObstacleAsync(backup, cancellation).ConfigureAwait(false))
        {
            return Earlier(status.Next - now, ObstacleInterval);
        }

        bool hasResult = status.Phase is Succeeded or Failed && status.Conditions?.Any(ready => ready.Reason == InvalidSpec) != true;
        await WriteAsync(backup, hasResult ? status.Phase : Pending, hasResult ? status.Message : null, cancellation).ConfigureAwait(false);
        return Earlier(status.Next - now, CheckInterval);
    }

    /// <summary>When the next snapshot is due; null: never again.</summary>
    public static DateTime? Due(CronExpression? schedule, DateTime? lastAttempt, DateTime created)
    {
        if (schedule is null)
        {
            return lastAttempt is null ? created : null;
        }

        return schedule.GetNextOccurrence(DateTime.SpecifyKind(lastAttempt ?? created, DateTimeKind.Utc));
    }

    internal static SnapshotLocation LocationOf(ConsulBackup backup) => backup.Spec switch
    {
        { S3: { } s3 } => new BucketLocation(s3, backup.Metadata.NamespaceProperty),
        { ClaimName: { Length: > 0 } claim } => new VolumeLocation(claim),
        _ => new VolumeLocation(BackupVolume.NameOf(backup)),
    };

    /// <returns>Null, or what is wrong.</returns>
    internal static string? Validate(ConsulBackupSpec spec, DateTime now, out CronExpression? schedule)
    {
        schedule = null;
        if (!string.IsNullOrEmpty(spec.Schedule)
            && (!CronExpression.TryParse(spec.Schedule, out schedule) || schedule.GetNextOccurrence(now) is null))
        {
            return $"spec.schedule: \"{spec.Schedule}\" is not a cron expression, or never occurs";
        }

        return spec is { S3: not null, ClaimName.Length: > 0 } ? "set either spec.s3 or spec.claimName" : BucketLocation.Validate(spec.S3);
    }

    private static TimeSpan? Earlier(TimeSpan? untilDue, TimeSpan interval) => untilDue > interval ? interval : untilDue;

    /// <summary>Reports what would keep the next snapshot from starting, long before it is due.</summary>
    /// <returns>Whether there is such an obstacle.</returns>
    private async Task<bool> ReportObstacleAsync(ConsulBackup backup, CancellationToken cancellationToken)
    {
        string inNamespace = backup.Metadata.NamespaceProperty;
        string? obstacle = backup.Spec is { S3: null, ClaimName: null or "" }
            ? await _volume.ConflictAsync(backup, cancellationToken).ConfigureAwait(false)
            : await _jobs.MissingAsync(LocationOf(backup), inNamespace, cancellationToken).ConfigureAwait(false);
        if (obstacle is not null && obstacle != backup.Status?.Message)
        {
            await events.RecordAsync(backup, "StorageUnavailable", obstacle, isWarning: true, cancellationToken).ConfigureAwait(false);
        }

        // This gives no Warning, because a manifest may create the backup just before its cluster.
        string cluster = backup.Spec.Cluster;
        if (obstacle is null
            && await api.GetAsync(ConsulCluster.Resource, inNamespace, cluster, cancellationToken).ConfigureAwait(false) is null)
        {
            obstacle = $"there is no ConsulCluster {cluster}";
        }

        if (obstacle is not null)
        {
            await WriteAsync(backup, Pending, obstacle, cancellationToken).ConfigureAwait(false);
        }

        return obstacle is not null;
    }

    private async Task StartAsync(ConsulBackup backup, ConsulBackupStatus status, DateTime now, CancellationToken cancellation)
    {
        // The same name until the status is written, so that a repeated reconcile starts no second Job.
        string name = SnapshotJob.UniqueName(backup.Metadata.Name, $"{backup.Metadata.Uid} {status.LastAttempt:s}");
        string? obstacle;
        try
        {
            obstacle = await _jobs.ProgressAsync(backup.Metadata, name, cancellation).ConfigureAwait(false) is not null
                ? null
                : await UnfinishedRestoreAsync(backup, cancellation).ConfigureAwait(false)
                    ?? await TryCreateJobAsync(backup, name, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KubeApiException or InvalidDataException)
        {
            await WriteAsync(backup, Pending, failure.Message, cancellation).ConfigureAwait(false);
            throw;
        }

        if (obstacle is null)
        {
            (status.Job, status.LastAttempt) = (name, now);
        }

        await WriteAsync(backup, obstacle is null ? Running : Pending, obstacle, cancellation).ConfigureAwait(false);
    }

    /// <summary>A snapshot of a new, empty cluster would become the newest one, and could prune the one that is to be restored.</summary>
    private async Task<string?> UnfinishedRestoreAsync(ConsulBackup backup, CancellationToken cancellation)
    {
        string inNamespace = backup.Metadata.NamespaceProperty;
        if (LocationOf(backup) is VolumeLocation { ClaimName: var claim }
            && await api.GetAsync(KubeResources.PersistentVolumeClaims, inNamespace, claim, cancellation).ConfigureAwait(false) is null)
        {
            // There is nothing to restore yet.
            return null;
        }

        ResourceList<ConsulRestore> restores = await api
            .ListWithUnreadableAsync(ConsulRestore.Resource, inNamespace, Selection.All, cancellation)
            .ConfigureAwait(false);
        string name = backup.Metadata.Name;
        return restores.Items
            .Where(restore => restore.Status?.Phase is not (Succeeded or Failed) && restore.Spec.Cluster == backup.Spec.Cluster)
            .Where(restore => restore.Spec.Backup == name || SnapshotName.TimeOf(restore.Spec.File ?? "", name) is not null)
            .Select(restore => $"waiting for the ConsulRestore {restore.Metadata.Name}")
            .FirstOrDefault();
    }

    /// <returns>Null, or what is missing.</returns>
    private async Task<string?> TryCreateJobAsync(ConsulBackup backup, string name, CancellationToken cancellation)
    {
        ConsulBackupSpec spec = backup.Spec;
        if (spec is { S3: null, ClaimName: null or "" }
            && await _volume.EnsureAsync(backup, cancellation).ConfigureAwait(false) is { } error)
        {
            return error;
        }

        string[] arguments = ["save", "--prefix=" + backup.Metadata.Name, "--keep=" + spec.Keep.ToString(CultureInfo.InvariantCulture)];
        var wanted = new SnapshotJob(name, backup, LocationOf(backup), spec.Job, arguments);
        (V1Job? job, string? missing) = await _jobs.PrepareAsync(wanted, spec.Cluster, cancellation).ConfigureAwait(false);
        if (job is not null)
        {
            await api.CreateAsync(KubeResources.Jobs, job, cancellation).ConfigureAwait(false);
        }

        return missing;
    }

    private async Task FollowAsync(ConsulBackup backup, ConsulBackupStatus status, string job, CancellationToken cancellation)
    {
        JobProgress? found = await _jobs.ProgressAsync(backup.Metadata, job, cancellation).ConfigureAwait(false);
        JobProgress progress = found ?? new JobProgress(Failed, $"the Job {job} was deleted before its result was read", []);
        status.LastSuccess = progress.Phase == Succeeded ? status.LastAttempt : status.LastSuccess;
        if (progress.Snapshots.Count > 0)
        {
            // A Job reports index and checksum only for its own snapshot.
            status.Snapshots =
                [.. progress.Snapshots.Select(kept => status.Snapshots?.FirstOrDefault(old => old.File == kept.File) ?? kept)];
        }

        string? reason = progress.IsInterrupted ? Interrupted : null;
        await WriteAsync(backup, progress.Phase, progress.Message, cancellation, reason).ConfigureAwait(false);
        if (progress.Phase == Running)
        {
            return;
        }

        bool failed = progress.Phase == Failed;
        string message = progress.Message ?? progress.Snapshots[0].File;
        await events.RecordAsync(backup, failed ? "SnapshotFailed" : "SnapshotTaken", message, failed, cancellation).ConfigureAwait(false);
        if (found is not null)
        {
            await api.DeleteAsync(KubeResources.Jobs, backup.Metadata.NamespaceProperty, job, cancellation).ConfigureAwait(false);
        }
    }

    private Task WriteAsync(ConsulBackup backup, string phase, string? message, CancellationToken cancellation, string? reason = null)
    {
        ConsulBackupStatus status = backup.Status!;
        var conditions = new Conditions(status.Conditions, backup.Metadata.Generation, time.GetUtcNow().UtcDateTime);
        if (phase is Failed or Pending && status.Conditions?.Any(ready => ready.Reason == Interrupted) == true)
        {
            reason ??= Interrupted;
        }

        bool isBlocked = phase == Failed || (phase == Pending && message is not null);
        conditions.Set("Ready", status.LastSuccess is not null && !isBlocked, reason ?? phase, message ?? phase);
        (status.Phase, status.Message, status.Conditions) = (phase, message, conditions.All);
        status.ObservedGeneration = backup.Metadata.Generation;
        var update = new ConsulBackup { Metadata = SnapshotJobs.StatusPrecondition(backup.Metadata), Spec = backup.Spec, Status = status };
        return api.ApplyAsync(ConsulBackup.Resource, update, cancellation, subresource: "status");
    }
}
