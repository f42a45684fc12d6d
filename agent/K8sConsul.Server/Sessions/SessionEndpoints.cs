using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Sessions;

/// <summary>Is notified when a session is created or renewed, so that the leader restarts the session's TTL timer.</summary>
public interface ISessionTimers
{
    void Renew(SessionRecord session);
}

/// <summary><c>/v1/session/…</c></summary>
public sealed class SessionEndpoints(StateReader reader, ICommandLog log, ISessionTimers timers, SessionLimits limits)
{
    /// <summary>
    /// A lock delay that is given as a bare number is in seconds if it is below this value, and otherwise in nanoseconds.
    /// </summary>
    private const double LockDelaySecondsBelow = 1000;

    /// <summary>The lowest number of seconds that can be stored as nanoseconds. Every negative delay has the effect of none.</summary>
    private const double LockDelaySecondsMin = long.MinValue / 1_000_000_000;

    private static readonly TimeSpan LockDelayDefault = TimeSpan.FromSeconds(15);

    internal async ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        SessionRecord session = Decode(request);
        Validate(session);
        request.Authorizer.Demand(AclAccess.Write, AclResource.Session, session.Node);
        ApplyOutcome outcome = await log.ApplyAsync(new SessionCommand(Destroy: false, session)).ConfigureAwait(false);
        if (outcome.Result.Refused is { } reason)
        {
            return ApiResponse.Text(500, reason);
        }

        timers.Renew(session);
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("ID"u8);
            json.String(session.Id);
            json.EndObject();
        });
    }

    internal async ValueTask<ApiResponse> DestroyAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = RequireId(request, isRead: false);
        DemandWrite(request.Authorizer, reader.Current.SessionGet(id).Session);
        ApplyOutcome outcome = await log
            .ApplyAsync(new SessionCommand(Destroy: true, new SessionRecord { Id = id, Node = string.Empty }))
            .ConfigureAwait(false);
        return outcome.Result.Refused is { } reason ? ApiResponse.Text(500, reason) : ApiResponse.Json(request, value: true);
    }

    internal ValueTask<ApiResponse> RenewAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = RequireId(request, isRead: false);
        (_, SessionRecord? session) = reader.Current.SessionGet(id);
        if (session is null)
        {
            return ValueTask.FromResult(ApiResponse.Text(404, $"Session id '{id}' not found"));
        }

        DemandWrite(request.Authorizer, session);
        timers.Renew(session);
        return ValueTask.FromResult(ApiResponse.Json(request, json => Write(json, [session])));
    }

    internal ValueTask<ApiResponse> InfoAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = RequireId(request, isRead: true);
        return reader.ReadAsync(
            request,
            (state, watches) => state.SessionGet(id, watches),
            session => session is null,
            session => ApiResponse.Json(request, json => Write(json, session is null ? [] : [session])),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> NodeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string node = request.Argument;
        if (node.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Missing node name");
        }

        return reader.ReadAsync(
            request,
            (state, watches) => state.SessionsOfNode(node, watches),
            sessions => sessions.IsEmpty,
            sessions => ApiResponse.Json(request, json => Write(json, sessions)),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) =>
        reader.ReadAsync(
            request,
            (state, watches) => state.SessionList(watches),
            sessions => ApiResponse.Json(request, json => Write(json, sessions)),
            tellConsistency: false,
            cancellationToken);

    /// <summary>Requires <c>session:write</c> on the session's node. A session that does not exist requires no permission.</summary>
    private static void DemandWrite(Authorizer authorizer, SessionRecord? session)
    {
        if (session is not null)
        {
            authorizer.Demand(AclAccess.Write, AclResource.Session, session.Node);
        }
    }

    private static void Write(GoJsonWriter json, IEnumerable<SessionRecord> sessions)
    {
        json.BeginArray();
        json.Items(sessions, RecordJson.WriteSession);
        json.EndArray();
    }

    private static string RequireId(ApiRequest request, bool isRead)
    {
        if (request.Argument.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Missing session");
        }

        return Uuid.Lookup(request.Argument) is { } wrong
            ? throw new ApiRefusedException(500, "failed session lookup: index error: " + wrong, withReadMeta: isRead)
            : request.Argument;
    }

    private static SessionRecord Decode(ApiRequest request)
    {
        var session = new SessionRecord
        {
            Id = Uuid.Create(),
            Node = request.Source.Node,
            LockDelay = LockDelayDefault,
            NodeChecks = [CheckRecord.SerfHealthId],
        };
        if (request.Body.IsEmpty)
        {
            return session;
        }

        try
        {
            return Apply(session, JsonDecode.Object(request.Body.Span, "struct { LockDelay interface {}; *structs.Alias }").Members);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.DecodeFailed(error);
        }
    }

    /// <summary>Older clients send <c>Checks</c> instead of <c>NodeChecks</c>. If a request has both, their union is used.</summary>
    private static SessionRecord Apply(SessionRecord session, IReadOnlyList<KeyValuePair<string, GoJsonValue>> members)
    {
        IReadOnlyList<string>? nodeChecks = null;
        IReadOnlyList<string>? legacy = null;
        foreach ((string name, GoJsonValue value) in members)
        {
            switch (name.ToLowerInvariant())
            {
                case "nodechecks":
                    nodeChecks = JsonDecode.Texts(value, ".NodeChecks");
                    break;
                case "checks" when !value.IsNull:
                    legacy = JsonDecode.Texts(value, ".Checks", "types.CheckID");
                    break;
                default:
                    session = Apply(session, name, value);
                    break;
            }
        }

        return nodeChecks is null && legacy is null
            ? session
            : session with { NodeChecks = [.. (nodeChecks ?? []).Union(legacy ?? [], StringComparer.Ordinal)] };
    }

    private static SessionRecord Apply(SessionRecord session, string name, GoJsonValue value) => name.ToLowerInvariant() switch
    {
        "name" => session with { Name = JsonDecode.Text(value, ".Name") },
        "node" when !value.IsNull => session with { Node = JsonDecode.Text(value, ".Node") },
        "servicechecks" => session with { ServiceChecks = [.. JsonDecode.List(value, ".ServiceChecks", "[]structs.ServiceCheck").Select(ServiceCheck)] },
        "lockdelay" => session with { LockDelay = LockDelay(value, session.LockDelay) },
        "behavior" => session with { Behavior = JsonDecode.Text(value, ".Behavior", "structs.SessionBehavior") is { Length: > 0 } behavior ? behavior : SessionBehavior.Release },
        "ttl" => session with { Ttl = JsonDecode.Text(value, ".TTL") },
        _ => session,
    };

    private static SessionServiceCheck ServiceCheck(GoJsonValue value)
    {
        var check = new SessionServiceCheck(string.Empty, string.Empty);
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, ".ServiceChecks", "structs.ServiceCheck"))
        {
            check = name.ToLowerInvariant() switch
            {
                "id" => check with { Id = JsonDecode.Text(member, "ServiceCheck.ServiceChecks.ID") },
                "namespace" => check with { Namespace = JsonDecode.Text(member, "ServiceCheck.ServiceChecks.Namespace") },
                _ => check,
            };
        }

        return check;
    }

    private static TimeSpan LockDelay(GoJsonValue value, TimeSpan present) => value.Kind switch
    {
        GoJsonKind.Number when JsonDecode.Float(value, ".LockDelay") < LockDelaySecondsBelow =>
            TimeSpan.FromSeconds(Math.Max(Math.Truncate(JsonDecode.Float(value, ".LockDelay")), LockDelaySecondsMin)),
        GoJsonKind.Number or GoJsonKind.String => JsonDecode.Duration(value, ".LockDelay"),
        _ => present,
    };

    private void Validate(SessionRecord session)
    {
        if (session.Node.Length == 0)
        {
            throw ApiRefusedException.Failed("Must provide Node");
        }

        if (!SessionBehavior.All.Contains(session.Behavior))
        {
            throw ApiRefusedException.Failed($"Invalid Behavior setting '{session.Behavior}'");
        }

        if (session.Ttl.Length == 0)
        {
            return;
        }

        if (!GoDuration.TryParse(session.Ttl, out GoDuration ttl, out string error))
        {
            throw ApiRefusedException.Failed($"Session TTL '{session.Ttl}' invalid: {error}");
        }

        if (ttl.Nanoseconds != 0 && (ttl.CompareTo(limits.TtlMin) < 0 || ttl.CompareTo(SessionLimits.TtlMax) > 0))
        {
            throw ApiRefusedException.Failed(
                $"Invalid Session TTL '{ttl.Nanoseconds}', must be between [{limits.TtlMin}={SessionLimits.TtlMax}]");
        }
    }
}

/// <summary>The bounds of a session's TTL. The minimum is <c>session_ttl_min</c>, 10 s by default.</summary>
public sealed record SessionLimits(GoDuration TtlMin)
{
    public static readonly GoDuration TtlMax = new(24L * 3600 * 1_000_000_000);
}
