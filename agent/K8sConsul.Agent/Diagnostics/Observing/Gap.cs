using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>Why something could not be seen.</summary>
public sealed record Gap(GapKind Kind, string Reason)
{
    /// <summary>What to do about it; null if the reader of the error knows nothing specific.</summary>
    public string? NextStep { get; init; }

    public static Gap BeforeReports { get; } = new(GapKind.Unsupported, "the agent or the leader is older than 2.2");

    public static Gap Relayed { get; } = new(GapKind.Unsupported, "not checked while the servers relay to HashiCorp's Consul");

    public static Gap OutOfDate { get; } = new(GapKind.Failed, "the data may be out of date");

    public static Gap UnknownToken { get; } = new(GapKind.Denied, "the token does not exist or has expired");

    public static Gap RecoveryToken { get; } = new(GapKind.Denied, "only this agent knows the token, as with a recovery token");

    public static Gap OlderRelease(string who) => new(GapKind.Unsupported, $"not reported by {who} (release before 2.1)");

    public static Gap Denied(string permission) => new(GapKind.Denied, $"the token lacks {permission}");

    public static Gap Unreadable(string reason) => new(GapKind.Failed, $"the response cannot be read: {reason}");

    /// <returns>Null if the response is complete and current.</returns>
    public static Gap? OfSuccess(QueryMeta meta, string permission)
    {
        if (meta.IsFilteredByAcls)
        {
            return Denied($"{permission} for some names");
        }

        // Only reads of the replicated state have an index.
        bool isStale = meta.LastIndex > 0 && (!meta.KnownLeader || meta.LastContact > Observations.AgeMax);
        return isStale ? OutOfDate : null;
    }

    public static Gap OfRefusal(int status, string body, string permission) => (status, RefusalTexts.CodeOf(status, body)) switch
    {
        (_, RefusalCode.PermissionDenied) => Denied(permission),
        (_, RefusalCode.TokenNotFound) => UnknownToken,
        (403, _) => new Gap(GapKind.Denied, body.Length > 0 ? body : "the read is forbidden"),
        (401, _) => new Gap(GapKind.Disabled, "ACLs are disabled"),
        (404, _) => OlderRelease("the agent"),
        _ when body.Length == 0 => new Gap(GapKind.Failed, $"the agent responded with status {Phrases.Number(status)}"),
        _ => new Gap(GapKind.Failed, body) { NextStep = ErrorAdvice.ForRead(ErrorKinds.Of(body)) },
    };
}
