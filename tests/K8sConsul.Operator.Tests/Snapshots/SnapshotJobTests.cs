using System.Diagnostics;
using System.Text;
using Amazon.S3.Model;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using static K8sConsul.Operator.Tests.Snapshots.SeaweedServer;

namespace K8sConsul.Operator.Tests.Snapshots;

/// <summary>Runs the commands of the controllers' Jobs as processes, against real servers with ACLs and real storage.</summary>
[CiTier]
public sealed class SnapshotJobTests : SnapshotTest
{
    private static readonly string[] Foreign =
        ["prod-hourly-20990101T000000Z.snap", "prod-2-20200101T000000Z.snap", "prod-manual.snap", "prod_20200101T000000Z.snap"];

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("k8sconsul-snapshots-");

    private string Volume => _root.CreateSubdirectory("snapshots").FullName;

    public override ValueTask DisposeAsync()
    {
        _root.Delete(recursive: true);
        return base.DisposeAsync();
    }

    [Fact]
    public async Task On_a_shared_volume_a_backup_prunes_and_restores_only_its_own_files()
    {
        const string Kept = "prod-20210101T000000Z.snap";
        foreach (string name in (string[])[.. Foreign, Kept, "prod-20200101T000000Z.snap"])
        {
            await File.WriteAllTextAsync(Path.Combine(Volume, name), "damaged");
        }

        await using AgentProcess server = NewServer("server");
        await StartAsync(server, "saved");
        string saved = await BackUpAsync(server, new() { ClaimName = "shared", Keep = 2 });
        await server.PutKeyAsync("key", "later");

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(Path.Combine(Volume, saved)).UnixFileMode);
        Assert.StartsWith(Kept + ": ", (await RestoreAsync(server, "damaged", new() { Backup = "prod", File = Kept })).Message);
        Assert.Equal("later", await ValueAsync(server));
        ConsulRestoreStatus restored = await RestoreAsync(server, "back", new() { Backup = "prod" });
        Assert.Equal((saved, "saved"), (restored.File, await ValueAsync(server)));
        await RestoreAsync(server, "undo", new() { ClaimName = "shared", File = restored.SafetySnapshot, SkipSafetySnapshot = true });
        Assert.Equal("later", await ValueAsync(server));
        string?[] expected = [.. Foreign, Kept, saved, restored.SafetySnapshot];
        Assert.Equal(expected.Order(), Directory.GetFiles(Volume).Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task A_new_cluster_with_other_tokens_is_restored_from_S3()
    {
        await using var storage = new SeaweedServer(_root.CreateSubdirectory("s3").FullName);
        await using AgentProcess old = NewServer("old");
        await Task.WhenAll(StartAsync(old, "saved"), storage.CreateBucketAsync());
        string[] foreign = [.. Foreign.Select(name => $"a/b/{Namespace}/{name}"), "a/b/other/prod-20200101T000000Z.snap"];
        foreach (string key in foreign.Append($"a/b/{Namespace}/prod-20990101T000000Z.snap"))
        {
            await storage.Client.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = key, ContentBody = "x" });
        }

        await SetSecretAsync("s3", ("AWS_ACCESS_KEY_ID", AccessKey), ("AWS_SECRET_ACCESS_KEY", SecretKey + "\n"));
        await SetSecretAsync("ca", ("ca.crt", storage.Ca));
        var s3 = new S3Spec { Bucket = Bucket, Prefix = "a/b/", Endpoint = storage.Endpoint, SecretName = "s3", CaSecretName = "ca" };
        string saved = await BackUpAsync(old, new() { S3 = s3, Keep = 1 });
        ListObjectsV2Response stored = await storage.Client.ListObjectsV2Async(new() { BucketName = Bucket });
        Assert.Equal(foreign.Append($"a/b/{Namespace}/{saved}").Order(), stored.S3Objects.Select(found => found.Key).Order());
        await old.KillAsync();
        await Api.DeleteAsync(ConsulBackup.Resource, Namespace, "prod", default);

        await using AgentProcess fresh = NewServer("fresh");
        await StartAsync(fresh, "empty");
        ConsulRestoreStatus restored = await RestoreAsync(fresh, "back", new() { S3 = s3, Backup = "prod" });
        Assert.Equal((null, saved, "saved"), (restored.Message, restored.File, await ValueAsync(fresh)));
        fresh.Http.DefaultRequestHeaders.Authorization = old.Http.DefaultRequestHeaders.Authorization;
        Assert.Equal("saved", await ValueAsync(fresh));

        ConsulRestoreStatus other = await RestoreAsync(fresh, "other", new() { S3 = s3, Backup = "prod", BackupNamespace = "other" });
        Assert.StartsWith("prod-20200101T000000Z.snap: ", other.Message);
        await SetSecretAsync("s3", ("AWS_ACCESS_KEY_ID", AccessKey), ("AWS_SECRET_ACCESS_KEY", "wrong"));
        ConsulRestoreStatus denied = await RestoreAsync(fresh, "denied", new() { S3 = s3, Backup = "prod" });
        Assert.Matches("^S3 bucket backups: .*signature", denied.Message);
    }

    private static Task<string> ValueAsync(AgentProcess server) => server.Http.GetStringAsync("/v1/kv/key?raw");

    private AgentProcess NewServer(string name)
    {
        string token = Guid.NewGuid().ToString();
        string acl = $$"""-hcl=acl { enabled = true, default_policy = "deny", tokens { initial_management = "{{token}}" } }""";
        var server = new AgentProcess(name, _root.FullName, "-server", "-bootstrap", acl);
        server.Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return server;
    }

    private async Task StartAsync(AgentProcess server, string value)
    {
        await server.StartWithLeaderAsync();
        await server.PutKeyAsync("key", value);
        await PatchAsync(ConsulCluster.Resource, "consul", "status", """{"accessControl": true}""");
        await SetSecretAsync("consul-acl", ("bootstrap", server.Http.DefaultRequestHeaders.Authorization!.Parameter!));
    }

    private Task<V1Secret> SetSecretAsync(string name, params (string Key, string Value)[] entries) =>
        Api.ApplyAsync(KubeResources.Secrets, new V1Secret { Metadata = Named(name), StringData = entries.ToDictionary() }, default);

    private async Task<string> BackUpAsync(AgentProcess server, ConsulBackupSpec spec)
    {
        ConsulBackup backup = await CreateBackupAsync("prod", spec);
        await RunJobAsync((await ReconcileAsync(backup)).Job!, server);
        ConsulBackupStatus status = await ReconcileAsync(backup);
        Assert.True(status is { Phase: "Succeeded", Message: null }, status.Message);
        return status.Snapshots![0].File;
    }

    private async Task<ConsulRestoreStatus> RestoreAsync(AgentProcess server, string name, ConsulRestoreSpec spec)
    {
        ConsulRestore restore = await CreateRestoreAsync(name, spec);
        await RunJobAsync((await ReconcileAsync(restore)).Job!, server);
        return await ReconcileAsync(restore);
    }

    private async Task RunJobAsync(string name, AgentProcess server)
    {
        V1PodSpec pod = (await GetAsync(KubeResources.Jobs, name)).Spec.Template.Spec;
        V1Container container = pod.Containers[0];
        var start = new ProcessStartInfo(Path.Combine(Path.GetDirectoryName(TestedProgram.Operator)!, container.Command[0]),
        [
            .. container.Command.Skip(1).Where(argument => !argument.StartsWith("--address=")),
            $"--address=127.0.0.1:{server.HttpPort}", "--folder=" + Volume,
        ]);
        foreach (V1Volume volume in pod.Volumes.Where(volume => volume.Secret is not null))
        {
            string mountPath = container.VolumeMounts.Single(mount => mount.Name == volume.Name).MountPath;
            string folder = _root.CreateSubdirectory(mountPath[1..]).FullName;
            V1KeyToPath item = Assert.Single(volume.Secret.Items);
            await File.WriteAllTextAsync(Path.Combine(folder, item.Path), await SecretAsync(volume.Secret.SecretName, item.Key));
        }

        foreach (V1EnvVar variable in container.Env)
        {
            start.Environment[variable.Name] = variable.ValueFrom?.SecretKeyRef is { } source
                ? await SecretAsync(source.Name, source.Key)
                : _root.FullName + variable.Value;
        }

        await using var process = new BackgroundProcess(start);
        await FinishAsync(name, succeeded: await process.WaitForExitAsync() == 0, process.Log);
    }

    private async Task<string> SecretAsync(string name, string key) =>
        (await GetAsync(KubeResources.Secrets, name)).Data.TryGetValue(key, out byte[]? value) ? Encoding.UTF8.GetString(value) : "";
}
