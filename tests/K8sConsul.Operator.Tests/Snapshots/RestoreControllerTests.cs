using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Snapshots;

namespace K8sConsul.Operator.Tests.Snapshots;

[CiTier]
public sealed class RestoreControllerTests : SnapshotTest
{
    [Theory]
    [InlineData("{}")]
    [InlineData("""{"phase": "Succeeded"}""")] // By a release that kept no records.
    public async Task A_restore_that_is_created_again_does_not_run_again(string status)
    {
        ConsulRestore first = await CreateRestoreAsync("back");
        await PatchAsync(ConsulRestore.Resource, "back", "status", status);
        await ReconcileAsync(first);
        int jobs = (await ListAsync(KubeResources.Jobs)).Count;
        await Api.DeleteAsync(ConsulRestore.Resource, Namespace, "back", default);

        Assert.Equal("AlreadyUsed", (await ReconcileAsync(await CreateRestoreAsync("back"))).Conditions![0].Reason);
        Assert.Equal(jobs, (await ListAsync(KubeResources.Jobs)).Count);
        Assert.Equal("Running", (await ReconcileAsync(await CreateRestoreAsync("again"))).Phase);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("null")]
    public async Task A_deleted_Job_is_not_created_again(string statusPatch)
    {
        ConsulRestore restore = await CreateRestoreAsync("back");
        await Api.DeleteAsync(KubeResources.Jobs, Namespace, (await ReconcileAsync(restore)).Job!, default);
        await PatchAsync(ConsulRestore.Resource, "back", "status", statusPatch);
        Assert.Equal("Failed", (await ReconcileAsync(restore)).Phase);
        Assert.Empty(await ListAsync(KubeResources.Jobs));
    }

    [Fact]
    public async Task A_lost_status_is_rebuilt_from_the_Job_and_the_cluster_is_notified()
    {
        ConsulRestore restore = await CreateRestoreAsync("back");
        await FinishAsync((await ReconcileAsync(restore)).Job, succeeded: true, """[{"file": "a"}, {"file": "b"}]""");
        await PatchAsync(ConsulRestore.Resource, "back", "status", "null");
        ConsulRestoreStatus status = await ReconcileAsync(restore);
        Assert.Equal(("Succeeded", "a", "b"), (status.Phase, status.File, status.SafetySnapshot));
        ConsulCluster cluster = await GetAsync(ConsulCluster.Resource, "consul");
        Assert.Equal(restore.Metadata.Uid, cluster.Metadata.Annotations[RestoreController.RestoredAnnotation]);
    }

    [Fact]
    public async Task A_restore_that_could_not_start_expires()
    {
        ConsulRestore restore = await CreateRestoreAsync("back", new() { Backup = "prod", ClaimName = "late" });
        Assert.Equal("Pending", (await ReconcileAsync(restore)).Phase);
        Time.Advance(TimeSpan.FromHours(1));
        await CreateUsersClaimAsync("late");
        Assert.Equal("Expired", (await ReconcileAsync(restore)).Conditions![0].Reason);
        Assert.Empty(await ListAsync(KubeResources.Jobs));
    }

    [Fact]
    public async Task A_refused_Job_is_reported_and_does_not_use_up_the_restore()
    {
        var job = new SnapshotJobSpec { NodeSelector = new Dictionary<string, string> { ["not a label"] = "x" } };
        ConsulRestore restore = await CreateRestoreAsync("back", new() { Backup = "prod", ClaimName = "shared", Job = job });
        await Assert.ThrowsAsync<KubeApiException>(() => ReconcileAsync(restore));
        Assert.Contains("not a label", (await GetAsync(ConsulRestore.Resource, "back")).Status!.Message);
        await Api.DeleteAsync(ConsulRestore.Resource, Namespace, "back", default);
        Assert.Equal("Running", (await ReconcileAsync(await CreateRestoreAsync("back"))).Phase);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData("shared", null)]
    [InlineData(null, "a.snap")]
    public async Task A_spec_that_names_no_snapshot_fails(string? claim, string? file)
    {
        ConsulRestore restore = await CreateRestoreAsync("back", new() { ClaimName = claim, File = file });
        Assert.Equal("InvalidSpec", (await ReconcileAsync(restore)).Conditions![0].Reason);
    }

    [Fact]
    public async Task A_restore_ends_and_frees_its_volume_although_an_injected_sidecar_keeps_running()
    {
        ConsulRestore restore = await CreateRestoreAsync("now");

        await FinishAsync((await ReconcileAsync(restore)).Job, succeeded: true, """[{"file": "a"}]""", hasSidecar: true);

        Assert.Equal("Succeeded", (await ReconcileAsync(restore)).Phase);
        Assert.Empty(await ListAsync(KubeResources.Jobs));
    }
}
