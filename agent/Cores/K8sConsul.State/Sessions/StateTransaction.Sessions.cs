using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <summary>Longest lock delay that is honoured, whatever the session asked for.</summary>
    private static readonly TimeSpan LockDelayMax = TimeSpan.FromSeconds(60);

    public string? SessionCreate(SessionRecord session)
    {
        if (Get(Schema.Nodes, new(session.Node)) is null)
        {
            return "Missing node registration";
        }

        foreach (string checkId in session.CheckIds())
        {
            CheckRecord? check = Get(Schema.Checks, new(session.Node, checkId));
            if (check is null)
            {
                return $"Missing check '{checkId}' registration";
            }

            if (string.Equals(check.Status, CheckStatus.Critical, StringComparison.Ordinal) && !Follows(check, session))
            {
                return $"Check '{checkId}' is in {check.Status} state";
            }
        }

        Set(Schema.Sessions, session with { CreateIndex = _index, ModifyIndex = _index });
        Touch(Schema.Sessions);
        UpdateSessionChecks(session);
        return null;
    }

    /// <summary>Ends a session with all that depends on it; an unknown one is no error.</summary>
    public void SessionDestroy(string id)
    {
        if (Remove(Schema.Sessions, new(id)) is not { } session)
        {
            return;
        }

        Touch(Schema.Sessions);
        GiveUpKeys(session);
        DeletePreparedQueriesOf(session.Id);
        UpdateSessionChecks(session);
    }

    // Older releases store no SessionName, so their log entries are applied as they always were.
    private static bool Follows(CheckRecord check, SessionRecord session) =>
        check is { Type: "session", Definition.SessionName: { Length: > 0 } name } && name == session.Name;

    /// <summary>A check of type <c>session</c> passes while its node has any session with the name that the check gives.</summary>
    private void UpdateSessionChecks(SessionRecord changed)
    {
        if (changed.Name.Length == 0)
        {
            return;
        }

        foreach (CheckRecord check in List(Schema.Checks, TableKey.Under(changed.Node)).Where(check => Follows(check, changed)))
        {
            // The check exists, so its node and service do, and nothing can be refused.
            _ = EnsureCheck(List(Schema.SessionsByNode, TableKey.Under(changed.Node)).Find(session => Follows(check, session)) is { } alive
                ? check with { Status = CheckStatus.Passing, Output = $"Session '{alive.Id}' in force" }
                : check with { Status = CheckStatus.Critical, Output = $"Session '{changed.Id}' is invalid" });
        }
    }

    private void GiveUpKeys(SessionRecord session)
    {
        TimeSpan delay = session.LockDelay > LockDelayMax ? LockDelayMax : session.LockDelay;
        bool delete = string.Equals(session.Behavior, SessionBehavior.Delete, StringComparison.Ordinal);
        foreach (KvRecord held in List(Schema.KvBySession, TableKey.Under(session.Id)))
        {
            if (delete)
            {
                KvDelete(held.Key, KvCauses.Session);
            }
            else
            {
                Put(held, existing: held, session: string.Empty, held.LockIndex);
            }

            if (delay > TimeSpan.Zero)
            {
                (_lockDelays ??= []).Add(new LockDelay(held.Key, delay));
            }
        }
    }
}
