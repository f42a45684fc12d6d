using K8sConsul.State;

namespace K8sConsul.Clustering.Locks;

/// <summary>What the leader does with an attempt at a lock. The values are ordered from the mildest to the strictest.</summary>
public enum LockVerdict
{
    /// <summary>Propose the command, between <see cref="LockAdmission.Begin"/> and <see cref="LockAdmission.End"/>.</summary>
    Propose,

    /// <summary>Another session's attempt at the same key is in the log. Ask again when it has ended.</summary>
    Wait,

    /// <summary>Another session holds the key, or the session is unknown. That is the result only if the state is current.</summary>
    Fails,

    /// <summary>A key is within its lock delay.</summary>
    Delayed,
}

/// <summary>Decides which attempts at a lock the leader proposes, so that none of them skips a lock delay. Not thread-safe.</summary>
/// <remarks>
/// Applying a command cannot check the delay, because it reads no clock. An attempt that followed the end of the holder's session in the
/// log would therefore succeed at once. So an attempt is proposed only while no other session holds the key, or is about to hold it.
/// </remarks>
public sealed class LockAdmission
{
    /// <summary>In place of a session, it makes every further attempt wait.</summary>
    private const string NoSession = "";

    /// <summary>By key, the session whose attempts are proposed and not applied yet, and their number.</summary>
    private readonly Dictionary<string, (string Session, int Count)> _proposed = new(StringComparer.Ordinal);

    public LockDelayTable Delays { get; } = new();

    /// <summary>Returns the verdict on a whole command, which is the strictest of those on its attempts.</summary>
    /// <param name="state">The newest that readers see. The delays of its ended sessions must be in <see cref="Delays"/>.</param>
    public LockVerdict Decide(List<LockAttempt> attempts, StateSnapshot state, TimeSpan now)
    {
        LockVerdict strictest = LockVerdict.Propose;
        foreach (LockAttempt attempt in attempts)
        {
            LockVerdict verdict = Decide(attempt, state, now);
            strictest = verdict > strictest ? verdict : strictest;
        }

        return strictest;
    }

    public LockVerdict Decide(LockAttempt attempt, StateSnapshot state, TimeSpan now)
    {
        if (Delays.IsDelayed(attempt.Key, now))
        {
            return LockVerdict.Delayed;
        }

        bool isHeld = state.KvGet(attempt.Key).Entry is { Session.Length: > 0 } entry
            && !IsSameSession(entry.Session, attempt.Session)
            && !attempt.Frees(entry);
        if (isHeld || attempt.Session.Length == 0 || state.SessionGet(attempt.Session).Session is null)
        {
            return LockVerdict.Fails;
        }

        bool isContended = _proposed.TryGetValue(attempt.Key, out (string Session, int Count) proposed)
            && !IsSameSession(proposed.Session, attempt.Session);
        return isContended ? LockVerdict.Wait : LockVerdict.Propose;
    }

    /// <summary>Notes attempts that may be proposed. Nothing else may be decided between that verdict and this call.</summary>
    public void Begin(List<LockAttempt> attempts)
    {
        foreach (LockAttempt attempt in attempts)
        {
            if (_proposed.TryGetValue(attempt.Key, out (string Session, int Count) proposed))
            {
                // A transaction that hands a key from one session to another counts as neither of them.
                string session = IsSameSession(proposed.Session, attempt.Session) ? proposed.Session : NoSession;
                _proposed[attempt.Key] = (session, proposed.Count + 1);
            }
            else
            {
                _proposed.Add(attempt.Key, (attempt.Session, 1));
            }
        }
    }

    /// <summary>Notes attempts that wait. Otherwise one session could keep them waiting with attempts that overlap and fail.</summary>
    public void NoteWaiting(List<LockAttempt> attempts)
    {
        foreach (LockAttempt attempt in attempts)
        {
            if (_proposed.TryGetValue(attempt.Key, out (string Session, int Count) proposed))
            {
                _proposed[attempt.Key] = (NoSession, proposed.Count);
            }
        }
    }

    /// <summary>Notes that readers see the result of the attempts, or that their proposal has failed.</summary>
    public void End(List<LockAttempt> attempts)
    {
        foreach (LockAttempt attempt in attempts)
        {
            (string session, int count) = _proposed[attempt.Key];
            if (count == 1)
            {
                _proposed.Remove(attempt.Key);
            }
            else
            {
                _proposed[attempt.Key] = (session, count - 1);
            }
        }
    }

    private static bool IsSameSession(string one, string other) => string.Equals(one, other, StringComparison.Ordinal);
}
