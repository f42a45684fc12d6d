using System.Text.Json;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Execution;

/// <summary>Tells the servers of each cluster what the operator does about them, and which backups there are. No look at a cluster waits for their answers.</summary>
/// <param name="backups">Those of all clusters, as last heard of.</param>
/// <param name="tell">Sends a note to the servers at these addresses. One that does not answer is no failure.</param>
public sealed class NoteWriter(
    Func<IEnumerable<ConsulBackup>> backups, Func<string[], KubernetesNote, CancellationToken, Task> tell, TimeProvider time) : IAsyncDisposable
{
    /// <summary>A server that started meanwhile has no note.</summary>
    private static readonly TimeSpan Repetition = TimeSpan.FromSeconds(10);

    private readonly RecentMap<ObjectKey, Told> _told = new(TimeSpan.FromHours(1), time);

    /// <summary>Called after each look. Sends only what the servers do not know, or were told long ago.</summary>
    public void Write(ClusterState state, Step step, ConsulClusterStatus status, CancellationToken stop)
    {
        var cluster = ObjectKey.Of(state.Cluster);
        IEnumerable<ConsulBackup> own = backups().Where(backup => backup.Metadata.NamespaceProperty == cluster.Namespace && backup.Spec.Cluster == cluster.Name);
        Write(cluster, [.. state.ServerPods.Select(pod => pod.Status?.PodIP).OfType<string>()], Of(step, status, own), stop);
    }

    public void Write(ObjectKey cluster, string[] servers, KubernetesNote note, CancellationToken stop)
    {
        string text = string.Join(' ', servers) + JsonSerializer.Serialize(note, ConsulJsonContext.Default.KubernetesNote);
        if (_told.TryGetValue(cluster, out Told? last))
        {
            if (!last.Sending.IsCompleted || (last.Text == text && time.GetElapsedTime(last.Time) < Repetition))
            {
                return;
            }

            if (last.Sending.Exception is { } failure)
            {
                _told.TryRemove(cluster, out _);
                throw failure;
            }
        }

        _told.Set(cluster, new Told(text, time.GetTimestamp(), tell(servers, note, stop)));
    }

    /// <summary>Waits for what is being sent.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(_told.Values.Select(told => told.Sending)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The end that was asked for.
        }
    }

    public static KubernetesNote Of(Step step, ConsulClusterStatus status, IEnumerable<ConsulBackup> backups) => new()
    {
        Phase = status.Phase ?? string.Empty,
        Step = step is Rest ? string.Empty : step.GetType().Name,
        Message = status.Message ?? string.Empty,
        Backups =
        [
            .. backups
                .SelectMany(backup => (backup.Status?.Snapshots ?? []).Where(snapshot => snapshot.Time is not null).Select(snapshot => new KubernetesBackup
                {
                    Name = $"{backup.Metadata.Name}/{snapshot.File}",
                    Time = new DateTimeOffset(DateTime.SpecifyKind(snapshot.Time!.Value, DateTimeKind.Utc)),
                    Size = snapshot.Size,
                }))
                .OrderByDescending(backup => backup.Time)
                .Take(KubernetesNote.BackupsMax),
        ],
    };

    /// <param name="Text">The servers and the note.</param>
    private sealed record Told(string Text, long Time, Task Sending);
}
