using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests.Snapshots;

/// <summary>A cluster "consul" with a leader and a claim "shared". The test does the work of the Job controller.</summary>
public abstract class SnapshotTest : NamespaceTest
{
    protected FakeTimeProvider Time { get; private set; } = null!;

    private EventRecorder Events => new(Api, OperatorIdentity.Name, Time, NullLogger.Instance);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();

        // Later than every creationTimestamp that the API server sets during the test.
        Time = new FakeTimeProvider(DateTimeOffset.UtcNow.AddMinutes(10));
        await Api.CreateAsync(ConsulCluster.Resource, new() { Metadata = Named("consul"), Spec = new() { Image = "old" } }, default);
        await PatchAsync(ConsulCluster.Resource, "consul", "status", """{"leader": "consul-server-0"}""");
        await CreatePodAsync(Named("consul-server-0"), new V1PodStatus { PodIP = "127.0.0.1" });
        await CreateUsersClaimAsync("shared");
    }

    protected async Task CreateUsersClaimAsync(string name)
    {
        using KubeApi user = KubeApi.Connect("user", Server.Kubeconfig, TimeProvider.System);
        var size = new Dictionary<string, ResourceQuantity> { ["storage"] = new("1Gi") };
        var spec = new V1PersistentVolumeClaimSpec { AccessModes = ["ReadWriteOnce"], Resources = new() { Requests = size } };
        await user.CreateAsync(KubeResources.PersistentVolumeClaims, new() { Metadata = Named(name), Spec = spec }, default);
    }

    protected Task<ConsulBackup> CreateBackupAsync(string name, ConsulBackupSpec spec)
    {
        spec.Cluster = "consul";
        return Api.CreateAsync(ConsulBackup.Resource, new ConsulBackup { Metadata = Named(name), Spec = spec }, default);
    }

    protected Task<ConsulRestore> CreateRestoreAsync(string name, ConsulRestoreSpec? spec = null)
    {
        spec ??= new ConsulRestoreSpec { Backup = "prod", ClaimName = "shared" };
        spec.Cluster = "consul";
        return Api.CreateAsync(ConsulRestore.Resource, new ConsulRestore { Metadata = Named(name), Spec = spec }, default);
    }

    /// <summary>Passes the object as it was created, like a cache that lags.</summary>
    protected async Task<ConsulBackupStatus> ReconcileAsync(ConsulBackup backup)
    {
        await new BackupController(Api, Events, "operator", Platform.Default, Time).ReconcileAsync(backup, default);
        return (await GetAsync(ConsulBackup.Resource, backup.Metadata.Name)).Status!;
    }

    protected async Task<ConsulRestoreStatus> ReconcileAsync(ConsulRestore restore)
    {
        await new RestoreController(Api, Events, "operator", Platform.Default, Time).ReconcileAsync(restore, default);
        return (await GetAsync(ConsulRestore.Resource, restore.Metadata.Name)).Status!;
    }

    /// <param name="message">The termination message. Null: the pod is gone.</param>
    /// <param name="hasSidecar">An injected container keeps running, and so does the Job.</param>
    protected async Task FinishAsync(string? name, bool succeeded, string? message, bool hasSidecar = false)
    {
        V1Job job = await GetAsync(KubeResources.Jobs, name!);
        if (message is not null)
        {
            V1ObjectMeta metadata = Named(name!);
            metadata.Labels = job.Spec.Template.Metadata.Labels;
            metadata.OwnerReferences = [new() { ApiVersion = job.ApiVersion, Kind = job.Kind, Name = name, Uid = job.Metadata.Uid }];
            var state = new V1ContainerState { Terminated = new() { ExitCode = succeeded ? 0 : 1, Message = message } };
            var status = new V1PodStatus { ContainerStatuses = [new() { Name = "snapshot", State = state }] };
            if (hasSidecar)
            {
                status.ContainerStatuses.Add(new() { Name = "sidecar", State = new() { Running = new() } });
            }

            await CreatePodAsync(metadata, status, job.Spec.Template.Spec);
        }

        if (hasSidecar)
        {
            return;
        }

        string[] conditions = succeeded ? ["SuccessCriteriaMet", "Complete"] : ["FailureTarget", "Failed"];
        job.Status = new V1JobStatus
        {
            StartTime = job.Metadata.CreationTimestamp,
            CompletionTime = succeeded ? job.Metadata.CreationTimestamp : null,
            Conditions = [.. conditions.Select(type => new V1JobCondition { Type = type, Status = "True" })],
        };
        await Api.ReplaceAsync(KubeResources.Jobs, job, default, "status");
    }
}
