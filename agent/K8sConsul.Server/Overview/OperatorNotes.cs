using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Timing;

namespace K8sConsul.Server.Overview;

/// <summary>The last note of the Kubernetes operator, in the memory of this server. The operator tells every server that it reaches, every ten seconds.</summary>
public sealed class OperatorNotes(TimeProvider time)
{
    public const int BytesMax = 64 * 1024;

    private readonly ChangeSignal _changed = new();
    private volatile OverviewNote? _last;

    /// <summary>Null when none was told since this server started.</summary>
    public OverviewNote? Last => _last;

    /// <summary>Completes with the next note.</summary>
    public Task NextAsync() => _changed.Next;

    internal ValueTask<ApiResponse> WriteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        KubernetesNote? note;
        try
        {
            note = JsonSerializer.Deserialize(request.Body.Span, ConsulJsonContext.Default.KubernetesNote);
        }
        catch (JsonException mistake)
        {
            throw ApiRefusedException.BadRequest("Request decode failed: " + mistake.Message);
        }

        if (note is not { Phase: not null, Step: not null, Message: not null, Backups: { Count: <= KubernetesNote.BackupsMax } backups } || backups.Exists(static backup => backup?.Name is null))
        {
            throw ApiRefusedException.BadRequest($"Request decode failed: a note has Phase, Step, Message and at most {KubernetesNote.BackupsMax} Backups");
        }

        _last = new OverviewNote(note.Phase, note.Step, note.Message, time.GetUtcNow(), backups);
        _changed.Set();
        return ValueTask.FromResult(ApiResponse.Empty());
    }
}
