using K8sConsul.Acl;
using K8sConsul.Api;

namespace K8sConsul.Agent.Audit;

/// <summary>
/// The two events of one request. Both name the caller, whose token may have to be looked up at a server. The request does not wait for
/// that, so the events do. They keep their times and their order.
/// </summary>
internal sealed class AuditEntry(AuditedRequest request, IReadOnlyList<AuditSink> sinks, TimeProvider time)
{
    private readonly string _id = Uuid.Create();
    private readonly DateTimeOffset _started = time.GetUtcNow();

    // The end of the lookup races with the end of the request. Whichever comes second writes the second event.
    private readonly Lock _gate = new();
    private AuditCaller? _caller;
    private AuditOutcome? _outcome;
    private TokenIdentity? _token;
    private bool? _result;

    /// <summary>Set it once the body is read, and before the request ends.</summary>
    public AuditTargets Targets { get; set; } = AuditTargets.None;

    /// <summary>Takes what the status does not tell from the response. Call it before the request ends.</summary>
    public void NoteResponse(ApiResponse response)
    {
        _token = response.Token;
        Targets = request.Method == "PUT" ? Targets.WithCreated(request.Endpoint, response) : Targets;
        _result = request.Method is "PUT" or "DELETE" ? AuditOutcome.ResultOf(response) : null;
    }

    /// <summary>Only the first call counts.</summary>
    public void Identify(AuditCaller caller)
    {
        lock (_gate)
        {
            if (_caller is null)
            {
                _caller = caller;
                Write(AuditJson.Start(_id, _started, caller, request));
                WriteOutcomeIfKnown();
            }
        }
    }

    /// <summary>Call it once, however the request ends.</summary>
    public void Complete(int status, bool isAborted = false)
    {
        lock (_gate)
        {
            _outcome = new AuditOutcome(time.GetUtcNow(), status, isAborted, _token, _result);
            WriteOutcomeIfKnown();
        }
    }

    private void WriteOutcomeIfKnown()
    {
        if (_caller is { } caller && _outcome is { } outcome)
        {
            Write(AuditJson.Complete(_id, caller, request, Targets, outcome));
        }
    }

    private void Write(byte[] line)
    {
        foreach (AuditSink sink in sinks)
        {
            sink.Add(line);
        }
    }
}
