using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class NoteWriterTests
{
    [Fact]
    public void Servers_are_told_the_phase_and_the_newest_snapshots_of_all_backups()
    {
        KubernetesNote note = NoteWriter.Of(
            new Rest(), new ConsulClusterStatus { Phase = "Ready" }, [Backup("daily", ("a", 1), ("b", 3)), Backup("hourly", ("c", 2)), new ConsulBackup()]);
        Assert.Equal(("Ready", "", ""), (note.Phase, note.Step, note.Message));
        Assert.Equal(["daily/b 3", "hourly/c 2", "daily/a 1"], note.Backups.Select(backup => $"{backup.Name} {backup.Time.Day}"));
    }

    /// <summary>Looks follow each other each second while something changes.</summary>
    [Fact]
    public async Task Servers_are_told_what_is_new_and_the_rest_every_ten_seconds()
    {
        var time = new FakeTimeProvider();
        var answer = new TaskCompletionSource();
        List<string> told = [];
        await using var notes = new NoteWriter(() => [], (servers, note, _) =>
        {
            told.Add($"{string.Join(',', servers)} {note.Step}");
            return answer.Task;
        }, time);
        void Look(string step, params string[] servers) => notes.Write(new ObjectKey("default", "consul"), servers, new KubernetesNote { Step = step }, CancellationToken.None);

        Look("Scale", "10.0.0.1");
        Look("Wait", "10.0.0.1");
        Assert.Equal(["10.0.0.1 Scale"], told);

        answer.SetResult();
        Look("Wait", "10.0.0.1");
        Look("Wait", "10.0.0.1");
        time.Advance(TimeSpan.FromSeconds(9));
        Look("Wait", "10.0.0.1");
        Assert.Equal(["10.0.0.1 Scale", "10.0.0.1 Wait"], told);

        time.Advance(TimeSpan.FromSeconds(1));
        Look("Wait", "10.0.0.1");
        Look("Wait", "10.0.0.1", "10.0.0.2");
        Assert.Equal(["10.0.0.1 Wait", "10.0.0.1,10.0.0.2 Wait"], told[2..]);
    }

    private static ConsulBackup Backup(string name, params (string File, int Day)[] snapshots) => new()
    {
        Metadata = new V1ObjectMeta { Name = name },
        Status = new ConsulBackupStatus
        {
            Snapshots = [.. snapshots.Select(snapshot => new SnapshotStatus { File = snapshot.File, Time = new DateTime(2026, 1, snapshot.Day, 0, 0, 0, DateTimeKind.Utc) })],
        },
    };
}
