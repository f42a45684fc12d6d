using K8sConsul.State.Limits;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <summary>The enumerators and lists of a session that waits for its dependents to end.</summary>
    private const int EndingSessionBytes = 2048;

    /// <summary>Release 2.3 follows a chain of sessions by recursion, with a copy of the node's checks on each level.</summary>
    private const int ChainMaxInRelease23 = 256;

    /// <summary>A lock delay in the command's result, and in the server's table of them.</summary>
    private const int LockDelayBytes = 144;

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
        foreach (CheckRecord check in UpdatedSessionChecks(session))
        {
            // The check exists, so its node and service do, and nothing can be refused.
            _ = EnsureCheck(check);
        }

        return null;
    }

    /// <summary>Ends a session with all that depends on it; an unknown one is no error.</summary>
    /// <remarks>
    /// A session that ends can fail a check, which ends other sessions, and so on. Users choose the length of that chain, so it is followed
    /// with an explicit stack.
    /// </remarks>
    public void SessionDestroy(string id)
    {
        var ending = new Stack<IEnumerator<SessionRecord>>();
        ending.Push(EndSession(id).GetEnumerator());
        int longest = 1;
        while (ending.TryPeek(out IEnumerator<SessionRecord>? dependents))
        {
            if (!dependents.MoveNext())
            {
                ending.Pop().Dispose();
                continue;
            }

            ending.Push(EndSession(dependents.Current.Id).GetEnumerator());
            if (ending.Count > longest)
            {
                longest = ending.Count;
                Meter.Hold(EndingSessionBytes);
                Meter.HoldInRelease23(longest > ChainMaxInRelease23 ? ApplyMeter.UnboundedBytes : 0);
            }
        }
    }

    /// <returns>The sessions that depend on this one. The caller must end each of them before it asks for the next.</returns>
    private IEnumerable<SessionRecord> EndSession(string id)
    {
        if (Remove(Schema.Sessions, new(id)) is not { } session)
        {
            yield break;
        }

        Touch(Schema.Sessions);
        GiveUpKeys(session);
        DeletePreparedQueriesOf(session.Id);
        foreach (CheckRecord check in UpdatedSessionChecks(session))
        {
            if (PrepareCheck(check, out CheckChange change) is null)
            {
                foreach (SessionRecord dependent in SessionsEndedBy(change.After))
                {
                    yield return dependent;
                }

                StoreCheck(change);
            }
        }
    }

    // Older releases store no SessionName, so their log entries are applied as they always were.
    private static bool Follows(CheckRecord check, SessionRecord session) =>
        check is { Type: "session", Definition.SessionName: { Length: > 0 } name } && name == session.Name;

    /// <summary>A check of type <c>session</c> passes while its node has any session with the name that the check gives.</summary>
    /// <returns>The checks that follow a session which has begun or ended. Each result is determined when it is asked for.</returns>
    private IEnumerable<CheckRecord> UpdatedSessionChecks(SessionRecord changed)
    {
        if (changed.Name.Length == 0)
        {
            yield break;
        }

        TableKey onNode = TableKey.Under(changed.Node);
        foreach (CheckRecord check in Scan(Schema.Checks, onNode))
        {
            Meter.Visit();
            if (!Follows(check, changed))
            {
                continue;
            }

            yield return Prefix(Schema.SessionsByNode, onNode).FirstOrDefault(session => Follows(check, session)) is { } alive
                ? check with { Status = CheckStatus.Passing, Output = $"Session '{alive.Id}' in force" }
                : check with { Status = CheckStatus.Critical, Output = $"Session '{changed.Id}' is invalid" };
        }
    }

    private void GiveUpKeys(SessionRecord session)
    {
        TimeSpan delay = session.LockDelay > LockDelayMax ? LockDelayMax : session.LockDelay;
        bool delete = string.Equals(session.Behavior, SessionBehavior.Delete, StringComparison.Ordinal);
        foreach (KvRecord held in Scan(Schema.KvBySession, TableKey.Under(session.Id)))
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
                Meter.Hold(LockDelayBytes);
            }
        }
    }
}
