using System.Globalization;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Controllers.Reconciliation;

/// <summary>Writes Events, which `kubectl describe` shows below the object. One that repeats is counted, not written anew.</summary>
public sealed partial class EventRecorder(KubeApi api, string component, TimeProvider time, ILogger logger)
{
    /// <summary>A repetition within this time raises the count of the first one.</summary>
    private static readonly TimeSpan Repetition = TimeSpan.FromMinutes(10);

    /// <summary>Longer notes are refused by the API server.</summary>
    private const int MessageCharactersMax = 1024;

    private const int RememberedMax = 1000;

    private readonly Dictionary<(string Uid, string Reason, string Message), (string Name, int Count, DateTimeOffset Last)> _written = [];
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <param name="reason">One word for programs, such as "ScaledUp".</param>
    /// <param name="isWarning">Whether somebody should look at it.</param>
    public async Task RecordAsync(
        IKubernetesObject<V1ObjectMeta> about,
        string reason,
        string message,
        bool isWarning,
        CancellationToken cancellation)
    {
        message = message.Length <= MessageCharactersMax ? message : message[..MessageCharactersMax];
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await WriteAsync(about, reason, message, isWarning, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // An Event informs people; what it tells about has happened with or without it.
            LogFailure(reason, message, failure.Message);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task WriteAsync(IKubernetesObject<V1ObjectMeta> about, string reason, string message, bool isWarning, CancellationToken cancellation)
    {
        DateTimeOffset now = time.GetUtcNow();
        string inNamespace = string.IsNullOrEmpty(about.Metadata.NamespaceProperty) ? "default" : about.Metadata.NamespaceProperty;
        (string Uid, string Reason, string Message) identity = (about.Metadata.Uid ?? "", reason, message);
        if (_written.TryGetValue(identity, out (string Name, int Count, DateTimeOffset Last) former) && now - former.Last < Repetition)
        {
            var patch = new JsonObject { ["count"] = former.Count + 1, ["lastTimestamp"] = now.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture) };
            try
            {
                await api.MergeAsync(KubeResources.Events, inNamespace, former.Name, patch, cancellation).ConfigureAwait(false);
                _written[identity] = (former.Name, former.Count + 1, now);
                return;
            }
            catch (KubeApiException refused) when (refused.IsNotFound)
            {
                // Somebody deleted it: it is written anew.
            }
        }

        var written = new Corev1Event
        {
            Metadata = new V1ObjectMeta { GenerateName = about.Metadata.Name + ".", NamespaceProperty = inNamespace },
            InvolvedObject = new V1ObjectReference
            {
                ApiVersion = about.ApiVersion,
                Kind = about.Kind,
                Name = about.Metadata.Name,
                NamespaceProperty = about.Metadata.NamespaceProperty,
                Uid = about.Metadata.Uid,
            },
            Reason = reason,
            Message = message,
            Type = isWarning ? "Warning" : "Normal",
            FirstTimestamp = now.UtcDateTime,
            LastTimestamp = now.UtcDateTime,
            Count = 1,
            Source = new V1EventSource { Component = component },
        };
        Corev1Event stored = await api.CreateAsync(KubeResources.Events, written, cancellation).ConfigureAwait(false);
        if (_written.Count >= RememberedMax)
        {
            _written.Clear();
        }

        _written[identity] = (stored.Metadata.Name, 1, now);
    }

    [LoggerMessage(20, LogLevel.Warning, "the Event {Reason} ({Message}) could not be written: {Failure}")]
    private partial void LogFailure(string reason, string message, string failure);
}
