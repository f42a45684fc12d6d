using System.Diagnostics;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Snapshots;

/// <summary>The phases of backups and restores.</summary>
internal static class SnapshotPhase
{
    public const string Pending = "Pending";
    public const string Running = "Running";
    public const string Succeeded = "Succeeded";
    public const string Failed = "Failed";
}

/// <param name="Message">Why it failed, or what it waits for.</param>
internal sealed record JobProgress(string Phase, string? Message, IReadOnlyList<SnapshotStatus> Snapshots)
{
    /// <summary>It has failed because its pod was evicted or deleted.</summary>
    public bool IsInterrupted { get; init; }

    /// <summary>The work has ended, but the Job has not, because a sidecar that was injected into its pod keeps running.</summary>
    public bool IsJobRunning { get; init; }
}

/// <summary>Checks what a <see cref="SnapshotJob"/> needs, and follows its progress.</summary>
internal sealed class SnapshotJobs(KubeApi api, EventRecorder events, string image, Platform platform)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>For a status update that must not reach a changed or recreated object.</summary>
    public static V1ObjectMeta StatusPrecondition(V1ObjectMeta read) =>
        new() { Name = read.Name, NamespaceProperty = read.NamespaceProperty, ResourceVersion = read.ResourceVersion };

    /// <returns>Either the Job, or what is missing for it to run.</returns>
    public async Task<(V1Job? Job, string? Missing)> PrepareAsync(SnapshotJob job, string clusterName, CancellationToken cancellation)
    {
        string inNamespace = job.Owner.Metadata.NamespaceProperty;
        if (await api.GetAsync(ConsulCluster.Resource, inNamespace, clusterName, cancellation).ConfigureAwait(false) is not { } cluster)
        {
            return (null, $"there is no ConsulCluster {clusterName}");
        }

        V1Pod? leader = cluster.Status?.Leader is { Length: > 0 } name
            ? await api.GetAsync(KubeResources.Pods, inNamespace, name, cancellation).ConfigureAwait(false)
            : null;
        if (leader is not { Status.PodIP: { Length: > 0 } ip, Metadata.DeletionTimestamp: null })
        {
            return (null, $"{clusterName} has no leader");
        }

        if (await MissingAsync(job.Location, inNamespace, cancellation).ConfigureAwait(false) is { } missing)
        {
            return (null, missing);
        }

        V1Job built = job.Build(cluster, ClusterCertificates.ApiAddress(ip, ClusterReader.HasCertificate(leader)), image, platform);
        await new PodFitter(api, events).FitAsync(built, live: null, job.Owner, cancellation).ConfigureAwait(false);
        return (built, null);
    }

    /// <returns>Null: the owner has no such Job.</returns>
    public async Task<JobProgress?> ProgressAsync(V1ObjectMeta owner, string name, CancellationToken cancellation)
    {
        V1Job? job = await api.GetAsync(KubeResources.Jobs, owner.NamespaceProperty, name, cancellation).ConfigureAwait(false);
        if (job is null || !IsOwnedBy(job.Metadata, owner))
        {
            return null;
        }

        ResourceList<V1Pod> pods = await api
            .ListAsync(KubeResources.Pods, owner.NamespaceProperty, new Selection("job-name=" + name), cancellation)
            .ConfigureAwait(false);
        V1Pod? pod = pods.Items.FirstOrDefault(candidate => IsOwnedBy(candidate.Metadata, job.Metadata));
        return ProgressOf(job, pod);
    }

    /// <returns>Null, or the object that a Job needs for this storage and that is missing.</returns>
    public async Task<string?> MissingAsync(SnapshotLocation location, string inNamespace, CancellationToken cancellation)
    {
        switch (location)
        {
            case VolumeLocation { ClaimName: var name }:
                V1PersistentVolumeClaim? claim =
                    await api.GetAsync(KubeResources.PersistentVolumeClaims, inNamespace, name, cancellation).ConfigureAwait(false);
                return claim is { Metadata.DeletionTimestamp: null } ? null : $"the PersistentVolumeClaim {name} is absent or terminating";
            case BucketLocation { S3: var s3 }:
                return BucketLocation.Validate(s3)
                    ?? await CheckCredentialsAsync(s3).ConfigureAwait(false)
                    ?? (s3.CaSecretName is null ? null : await CheckAsync(s3.CaSecretName, SnapshotJob.CaEntry).ConfigureAwait(false));
            default:
                throw new UnreachableException();
        }

        async Task<string?> CheckCredentialsAsync(S3Spec s3)
        {
            if (s3.ServiceAccountName is not { } name)
            {
                return await CheckAsync(s3.SecretName!, SnapshotJob.AccessKeyId, SnapshotJob.SecretAccessKey).ConfigureAwait(false);
            }

            V1ServiceAccount? account =
                await api.GetAsync(KubeResources.ServiceAccounts, inNamespace, name, cancellation).ConfigureAwait(false);
            return account is null ? $"there is no ServiceAccount {name}" : null;
        }

        async Task<string?> CheckAsync(string name, params string[] entries)
        {
            V1Secret? secret = await api.GetAsync(KubeResources.Secrets, inNamespace, name, cancellation).ConfigureAwait(false);
            return secret?.Data is { } data && entries.All(data.ContainsKey)
                ? null
                : $"there is no Secret {name} with {string.Join(" and ", entries)}";
        }
    }

    /// <summary>The snapshot's own container decides, and the Job only if that has not ended.</summary>
    private static JobProgress ProgressOf(V1Job job, V1Pod? pod)
    {
        V1ContainerState? state = pod?.Status?.ContainerStatuses?.FirstOrDefault(container => container.Name == "snapshot")?.State;
        V1JobCondition? end = job.Status?.Conditions?.FirstOrDefault(it => it is { Type: "Complete" or "Failed", Status: "True" });
        if (end is null && state?.Terminated is null)
        {
            string? unscheduled = pod?.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "PodScheduled")?.Message;
            string? message = pod is null ? $"the Job {job.Name()} has no pod yet: see its Events" : state?.Waiting?.Message ?? unscheduled;
            return new JobProgress(SnapshotPhase.Running, message, []);
        }

        string? output = state?.Terminated?.Message?.Trim();
        bool isJobRunning = end is null && pod?.Status?.ContainerStatuses?.Any(static it => it.State?.Terminated is null) == true;
        if (state?.Terminated?.ExitCode == 0 || end?.Type == "Complete")
        {
            IReadOnlyList<SnapshotStatus> report = SnapshotReport.Read(output);
            string? loss = report.Count > 0 ? null : "the Job succeeded, but the report of its pod is lost";
            return new JobProgress(SnapshotPhase.Succeeded, loss, report) { IsJobRunning = isJobRunning };
        }

        bool isDisrupted = pod is null or { Metadata.DeletionTimestamp: not null }
            || pod.Status?.Conditions?.Any(static condition => condition is { Type: "DisruptionTarget", Status: "True" }) == true;
        bool isInterrupted = isDisrupted && end?.Reason != "DeadlineExceeded";
        string? cause = isInterrupted ? "its pod was evicted or deleted" : state?.Terminated?.Reason ?? end?.Message;
        return new JobProgress(SnapshotPhase.Failed, output ?? $"the Job failed: {cause}", [])
        {
            IsInterrupted = isInterrupted,
            IsJobRunning = isJobRunning,
        };
    }

    private static bool IsOwnedBy(V1ObjectMeta part, V1ObjectMeta owner) =>
        part.OwnerReferences?.Any(reference => reference.Uid == owner.Uid) == true;
}
