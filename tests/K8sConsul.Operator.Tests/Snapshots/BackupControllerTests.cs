using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Tests.Snapshots;

[CiTier]
public sealed class BackupControllerTests : SnapshotTest
{
    private const string EveryMinute = "* * * * *";

    [Theory]
    [InlineData("job", "Failed")]
    [InlineData("pod", "Succeeded")]
    [InlineData("report", "Succeeded")]
    public async Task The_schedule_survives_the_loss_of_the_claim_and_of(string lost, string phase)
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new() { Schedule = EveryMinute });
        string first = (await ReconcileAsync(backup)).Job!;
        await Api.DeleteAsync(KubeResources.PersistentVolumeClaims, Namespace, "prod-snapshots", default);
        await (lost == "job"
            ? Api.DeleteAsync(KubeResources.Jobs, Namespace, first, default)
            : FinishAsync(first, succeeded: true, lost == "pod" ? null : "[{\"fi"));
        Assert.Equal(phase, (await ReconcileAsync(backup)).Phase);
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("Running", (await ReconcileAsync(backup)).Phase);
        Assert.NotEqual(first, Assert.Single(await ListAsync(KubeResources.Jobs)).Metadata.Name);
    }

    [Theory]
    [InlineData(true, "Succeeded")]
    [InlineData(false, "Failed")]
    public async Task A_backup_ends_although_an_injected_sidecar_keeps_running(bool succeeded, string phase)
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new());

        await FinishAsync((await ReconcileAsync(backup)).Job, succeeded, """[{"file": "a"}]""", hasSidecar: true);

        Assert.Equal(phase, (await ReconcileAsync(backup)).Phase);
        Assert.Empty(await ListAsync(KubeResources.Jobs));
    }

    [Theory]
    [InlineData(null, "Running")]
    [InlineData("the bucket does not exist", "Failed")]
    public async Task Only_a_backup_whose_pod_was_evicted_is_repeated_before_its_next_time(string? error, string phase)
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new());
        await FinishAsync((await ReconcileAsync(backup)).Job, succeeded: false, error);
        await ReconcileAsync(backup);
        Assert.Equal("Failed", (await ReconcileAsync(backup)).Phase);

        Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(phase, (await ReconcileAsync(backup)).Phase);
    }

    [Fact]
    public async Task A_lost_status_starts_no_second_Job()
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new());
        await ReconcileAsync(backup);
        await PatchAsync(ConsulBackup.Resource, "prod", "status", "null");
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("Running", (await ReconcileAsync(backup)).Phase);
        Assert.Single(await ListAsync(KubeResources.Jobs));
    }

    [Fact]
    public async Task A_volume_that_cannot_grow_does_not_stop_the_backups()
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new() { Schedule = EveryMinute });
        await FinishAsync((await ReconcileAsync(backup)).Job, succeeded: true, """[{"file": "a", "index": 7}]""");
        await ReconcileAsync(backup);
        await PatchAsync(ConsulBackup.Resource, "prod", "spec", """{"storage": {"size": "20Gi"}}""");
        Time.Advance(TimeSpan.FromMinutes(1));
        await FinishAsync((await ReconcileAsync(backup)).Job, succeeded: true, """[{"file": "b", "index": 9}, {"file": "a"}]""");
        Assert.Equal([9, 7], (await ReconcileAsync(backup)).Snapshots!.Select(snapshot => snapshot.Index));
        Assert.Contains(await ListAsync(KubeResources.Events), found => found.Reason == "VolumeUnchanged");
    }

    [Theory]
    [InlineData("""{"s3": {"bucket": "backups", "secretName": "s3"}}""", "there is no Secret s3")]
    [InlineData("""{"s3": {"bucket": "backups", "serviceAccountName": "backup"}}""", "there is no ServiceAccount backup")]
    [InlineData("""{"s3": {"bucket": "backups"}}""", "set either")]
    [InlineData("""{"s3": {"bucket": "backups", "secretName": "s3", "serviceAccountName": "backup"}}""", "set either")]
    [InlineData("""{"s3": {"bucket": "backups", "secretName": "s3", "kmsKeyId": "alias/a"}}""", "kmsKeyId needs")]
    [InlineData("""{"claimName": "absent"}""", "absent is absent")]
    [InlineData("""{"cluster": "other"}""", "there is no ConsulCluster other")]
    public async Task An_obstacle_is_reported_long_before_the_snapshot_is_due(string spec, string expected)
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new() { Schedule = "0 0 29 2 *" });
        await PatchAsync(ConsulBackup.Resource, "prod", "spec", spec);
        Assert.Contains(expected, (await ReconcileAsync(backup)).Message);

        await PatchAsync(ConsulBackup.Resource, "prod", "spec", """{"s3": null, "claimName": null, "cluster": "consul"}""");
        Assert.Null((await ReconcileAsync(backup)).Message);
    }

    [Fact]
    public async Task With_a_role_the_Job_runs_as_the_account_without_keys_or_a_token_for_Kubernetes()
    {
        await Api.CreateAsync(KubeResources.ServiceAccounts, new V1ServiceAccount { Metadata = Named("backup") }, default);
        var s3 = new S3Spec { Bucket = "backups", ServiceAccountName = "backup", ServerSideEncryption = "aws:kms", KmsKeyId = "alias/a" };
        await ReconcileAsync(await CreateBackupAsync("prod", new() { S3 = s3 }));

        V1PodSpec pod = Assert.Single(await ListAsync(KubeResources.Jobs)).Spec.Template.Spec;
        Assert.Equal(("backup", false), (pod.ServiceAccountName, pod.AutomountServiceAccountToken));
        Assert.Equal("linux", pod.NodeSelector["kubernetes.io/os"]);
        Assert.Empty(pod.Containers[0].Env ?? []);
        Assert.Subset(
            pod.Containers[0].Command.ToHashSet(),
            new HashSet<string> { "--s3-use-role", "--s3-encryption=aws:kms", "--s3-kms-key-id=alias/a" });
    }

    [Fact]
    public async Task A_foreign_claim_is_not_adopted()
    {
        await CreateUsersClaimAsync("prod-snapshots");
        Assert.Contains("spec.claimName", (await ReconcileAsync(await CreateBackupAsync("prod", new()))).Message);
        Assert.Empty(await ListAsync(KubeResources.Jobs));
    }

    [Fact]
    public async Task The_Job_of_a_long_name_is_valid_and_has_resources_and_the_image_of_the_operator()
    {
        await ReconcileAsync(await CreateBackupAsync(string.Join('.', Enumerable.Repeat("abc", 30)), new()));
        V1Container container = Assert.Single(await ListAsync(KubeResources.Jobs)).Spec.Template.Spec.Containers[0];
        Assert.Equal(("operator", 2, 2), (container.Image, container.Resources.Requests.Count, container.Resources.Limits.Count));
    }

    [Theory]
    [InlineData("nightly")]
    [InlineData("0 0 30 2 *")]
    public async Task A_wrong_schedule_is_reported_until_it_is_corrected(string schedule)
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new() { Schedule = schedule });
        Assert.Contains(schedule, (await ReconcileAsync(backup)).Message);
        await PatchAsync(ConsulBackup.Resource, "prod", "spec", """{"schedule": "0 0 29 2 *"}""");
        Assert.Null((await ReconcileAsync(backup)).Message);
    }

    [Fact]
    public async Task A_new_cluster_is_restored_before_it_is_backed_up()
    {
        ConsulBackup backup = await CreateBackupAsync("prod", new() { Schedule = EveryMinute, ClaimName = "shared" });
        ConsulRestore restore = await CreateRestoreAsync("back", new() { Backup = "prod" });
        Assert.Equal("waiting for the ConsulRestore back", (await ReconcileAsync(backup)).Message);
        await FinishAsync((await ReconcileAsync(restore)).Job, succeeded: true, null);
        await ReconcileAsync(restore);
        Assert.Equal("Running", (await ReconcileAsync(backup)).Phase);
    }
}
