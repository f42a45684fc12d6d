using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using static K8sConsul.Operator.Snapshots.SnapshotPhase;

namespace K8sConsul.Operator.Snapshots;

/// <summary>Restores a snapshot at most once, and only soon after it was requested.</summary>
public sealed class RestoreController(KubeApi api, EventRecorder events, string ownImage, Platform platform, TimeProvider time)
    : IController<ConsulRestore>
{
    /// <summary>On the ConsulCluster: the uid of its last restore. The snapshot may lack the cluster's ACL tokens.</summary>
    public const string RestoredAnnotation = "k8sconsul.io/restored";

    private const string Remedy = "to restore now, create a ConsulRestore with another name";

    /// <summary>A forgotten restore must not replace the data when its cluster or backup appears weeks later.</summary>
    private static readonly TimeSpan StartDeadline = TimeSpan.FromHours(1);

    private readonly SnapshotJobs _jobs = new(api, events, ownImage, platform);
    private readonly RestoreRecords _records = new(api);

    public async Task<TimeSpan?> ReconcileAsync(ConsulRestore entity, CancellationToken cancellation)
    {
        // The cached copy may lack the status of the previous reconcile.
        var key = ObjectKey.Of(entity);
        ConsulRestore? restore = await api.GetAsync(ConsulRestore.Resource, key.Namespace, key.Name, cancellation).ConfigureAwait(false);
        if (restore is null || restore.Metadata.Uid != entity.Metadata.Uid)
        {
            return null;
        }

        ConsulRestoreStatus status = restore.Status ??= new ConsulRestoreStatus();
        string? usedBy = await _records.UsedByAsync(restore, cancellation).ConfigureAwait(false);
        bool isExpired = time.GetUtcNow().UtcDateTime - restore.Metadata.CreationTimestamp > StartDeadline;
        await (status.Phase switch
        {
            Succeeded or Failed => Task.CompletedTask,

            // Earlier releases did not record the name of the Job.
            Running => FollowAsync(restore, status.Job ?? key.Name + "-restore", cancellation),
            _ when usedBy == restore.Metadata.Uid => FollowAsync(restore, JobName(restore), cancellation),
            _ when usedBy is not null => FailAsync(restore, "AlreadyUsed", $"this restore was requested before; {Remedy}", cancellation),
            _ when isExpired => FailAsync(
                restore, "Expired", $"not started within an hour ({status.Message ?? "no operator ran"}); {Remedy}", cancellation),
            _ when Validate(restore.Spec) is { } error => FailAsync(restore, "InvalidSpec", error, cancellation),
            _ => StartAsync(restore, cancellation),
        }).ConfigureAwait(false);
        if (status.Phase is not (Succeeded or Failed))
        {
            return SnapshotJobs.PollInterval;
        }

        // It has expired, an earlier release ran it, or its record was deleted.
        if (usedBy is null)
        {
            await _records.CreateAsync(restore, cancellation).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>
    /// Whether the restore copies another cluster through a backup that has yet to run. Within one cluster the restore goes first:
    /// a backup without status was then created again, and its storage has the snapshots.
    /// </summary>
    private static bool WaitsFor(ConsulRestore restore, ConsulBackup backup) =>
        restore.Spec is { S3: null, ClaimName: null or "" } && backup.Status?.LastSuccess is null
        && (backup.Spec.Cluster != restore.Spec.Cluster || backup.Status?.Phase == Running);

    /// <param name="backup">The one that the restore names, if it exists.</param>
    private static SnapshotLocation? LocationOf(ConsulRestore restore, ConsulBackup? backup)
    {
        ConsulRestoreSpec spec = restore.Spec;
        if (!string.IsNullOrEmpty(spec.ClaimName))
        {
            return new VolumeLocation(spec.ClaimName);
        }

        if ((spec.S3 ?? backup?.Spec.S3) is { } s3)
        {
            return new BucketLocation(s3, spec.BackupNamespace ?? restore.Metadata.NamespaceProperty);
        }

        return backup is null ? null : BackupController.LocationOf(backup);
    }

    private static string? Validate(ConsulRestoreSpec spec) => spec switch
    {
        { S3: not null, ClaimName.Length: > 0 } => "set either spec.s3 or spec.claimName",
        { S3: null, BackupNamespace: not null } => "spec.backupNamespace needs spec.s3",
        { Backup: null or "" } and ({ File: null or "" } or { S3: null, ClaimName: null or "" }) =>
            "set spec.backup, or spec.file with spec.claimName or spec.s3",
        _ => BucketLocation.Validate(spec.S3),
    };

    private static string JobName(ConsulRestore restore) =>
        SnapshotJob.UniqueName(restore.Metadata.Name + "-restore", restore.Metadata.Uid);

    private static IEnumerable<string> ArgumentsOf(ConsulRestore restore)
    {
        yield return "restore";
        yield return string.IsNullOrEmpty(restore.Spec.File) ? "--prefix=" + restore.Spec.Backup : "--file=" + restore.Spec.File;
        if (restore.Spec.SkipSafetySnapshot != true)
        {
            yield return "--safety=before-" + restore.Metadata.Name;
        }
    }

    private async Task StartAsync(ConsulRestore restore, CancellationToken cancellation)
    {
        (V1Job? job, string? missing) = await PrepareAsync(restore, cancellation).ConfigureAwait(false);
        if (job is null)
        {
            await WriteAsync(restore, Pending, Pending, missing, cancellation).ConfigureAwait(false);
            return;
        }

        // The record comes first: a crash between the two fails the restore, and never repeats it.
        await _records.CreateAsync(restore, cancellation).ConfigureAwait(false);
        try
        {
            await api.CreateAsync(KubeResources.Jobs, job, cancellation).ConfigureAwait(false);
        }
        catch (KubeApiException refused) when (refused.Code < HttpStatusCode.InternalServerError && !refused.IsConflict)
        {
            // Only a refusal proves that there is no Job.
            await _records.DeleteAsync(restore, cancellation).ConfigureAwait(false);
            await WriteAsync(restore, Pending, Pending, refused.Message, cancellation).ConfigureAwait(false);
            throw;
        }

        restore.Status!.Job = job.Metadata.Name;
        await WriteAsync(restore, Running, Running, null, cancellation).ConfigureAwait(false);
    }

    private async Task<(V1Job? Job, string? Missing)> PrepareAsync(ConsulRestore restore, CancellationToken cancellation)
    {
        ConsulRestoreSpec spec = restore.Spec;
        ConsulBackup? backup = spec.Backup is { Length: > 0 } name
            ? await api.GetAsync(ConsulBackup.Resource, restore.Metadata.NamespaceProperty, name, cancellation).ConfigureAwait(false)
            : null;
        if (LocationOf(restore, backup) is not { } location)
        {
            return (null, $"there is no ConsulBackup {spec.Backup}, and neither spec.claimName nor spec.s3");
        }

        if (backup is not null && WaitsFor(restore, backup))
        {
            return (null, $"waiting for the first snapshot of the ConsulBackup {spec.Backup}");
        }

        var job = new SnapshotJob(JobName(restore), restore, location, spec.Job ?? backup?.Spec.Job, [.. ArgumentsOf(restore)]);
        return await _jobs.PrepareAsync(job, spec.Cluster, cancellation).ConfigureAwait(false);
    }

    private async Task FollowAsync(ConsulRestore restore, string job, CancellationToken cancellation)
    {
        ConsulRestoreStatus status = restore.Status!;
        status.Job = job;
        JobProgress progress = await _jobs.ProgressAsync(restore.Metadata, job, cancellation).ConfigureAwait(false)
            ?? new JobProgress(Failed, $"the Job {job} is gone, and may or may not have replaced the data; {Remedy}", []);
        if (progress.Phase == Succeeded)
        {
            await NotifyClusterAsync(restore, cancellation).ConfigureAwait(false);
            status.File = progress.Snapshots.ElementAtOrDefault(0)?.File;
            status.SafetySnapshot = progress.Snapshots.ElementAtOrDefault(1)?.File;
            status.CompletionTime = time.GetUtcNow().UtcDateTime;
        }

        await WriteAsync(restore, progress.Phase, progress.Phase, progress.Message, cancellation).ConfigureAwait(false);
        if (progress.IsJobRunning)
        {
            // Its pod would hold the volume until the deadline.
            await api.DeleteAsync(KubeResources.Jobs, restore.Metadata.NamespaceProperty, job, cancellation).ConfigureAwait(false);
        }
    }

    private async Task NotifyClusterAsync(ConsulRestore restore, CancellationToken cancellation)
    {
        var annotations = new JsonObject { [RestoredAnnotation] = restore.Metadata.Uid };
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        try
        {
            await api.MergeAsync(ConsulCluster.Resource, restore.Metadata.NamespaceProperty, restore.Spec.Cluster, patch, cancellation)
                .ConfigureAwait(false);
        }
        catch (KubeApiException refused) when (refused.IsNotFound)
        {
            // A deleted cluster needs no tokens.
        }
    }

    private Task FailAsync(ConsulRestore restore, string reason, string message, CancellationToken cancellation) =>
        WriteAsync(restore, Failed, reason, message, cancellation);

    private async Task WriteAsync(ConsulRestore restore, string phase, string reason, string? message, CancellationToken cancellation)
    {
        ConsulRestoreStatus status = restore.Status!;
        var conditions = new Conditions(status.Conditions, restore.Metadata.Generation, time.GetUtcNow().UtcDateTime);
        conditions.Set("Ready", phase == Succeeded, reason, message ?? phase);
        (status.Phase, status.Message, status.Conditions) = (phase, message, conditions.All);
        status.ObservedGeneration = restore.Metadata.Generation;
        var next = new ConsulRestore { Metadata = SnapshotJobs.StatusPrecondition(restore.Metadata), Spec = restore.Spec, Status = status };
        await api.ApplyAsync(ConsulRestore.Resource, next, cancellation, subresource: "status").ConfigureAwait(false);
        if (phase is Succeeded or Failed)
        {
            string result = phase == Failed ? "RestoreFailed" : "Restored";
            await events.RecordAsync(restore, result, message ?? status.File!, phase == Failed, cancellation).ConfigureAwait(false);
        }
    }
}
