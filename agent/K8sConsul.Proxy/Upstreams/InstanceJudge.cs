using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Keeps the records of a cluster's instances, and judges each against its siblings. This part collects the evidence.</summary>
/// <remarks>It is pure: it has no clock, lock or log. Its caller passes the time, and takes the <see cref="Changes"/>.</remarks>
internal sealed partial class InstanceJudge(OutlierPolicy policy, Random random)
{
    private const string HangCause = "callers gave up waiting for it, while other instances responded";
    private const int FailedKeysMax = 8;

    /// <summary>Failing siblings make a streak less telling, but it never needs more than this many times the usual length.</summary>
    private const int StreakFactorMax = 4;

    /// <summary>A pause of the garbage collector must not eject a busy instance.</summary>
    private static readonly TimeSpan _silenceMin = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _abandonmentMemory = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan _failureMemory = TimeSpan.FromMinutes(1);

    private Backend[] _backends = [];

    /// <summary>While it is false, answers need no <see cref="Call"/> and no time. It may be read without the caller's lock.</summary>
    public bool HasSuspects { get; private set; }

    /// <summary>The caller reports and removes them.</summary>
    public List<InstanceChange> Changes { get; } = [];

    private int FailuresMax => policy.FailuresMax ?? Suspicion.FailuresMin;

    public void Update(Backend[] backends, TimeSpan now)
    {
        _backends = backends;
        foreach (Backend backend in backends)
        {
            backend.Record.ListedAt ??= now;
        }
    }

    /// <summary>Notes a call that has ended well while nothing is suspected.</summary>
    public static void NoteAnswer(Backend backend)
    {
        backend.Record.Counts.Add(CallResult.Answered);
        backend.Record.Streak = 0;
    }

    /// <summary>Notes a call that has ended well.</summary>
    public void NoteAnswer(Backend backend, Call call, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (IsOutdated(record, call, now))
        {
            return;
        }

        NoteAnswer(backend);
        record.Suspicion.AddSuccess();
        if (ProbedEjection(record, now)?.NoteSuccess(now) == true)
        {
            Return(backend, "its probes have succeeded", now);
        }

        foreach (Backend other in _backends)
        {
            if (other != backend && other.Record.Suspicion.ConfirmKind(call.Kind))
            {
                JudgeSuspicion(other, now);
            }
        }
    }

    /// <summary>A refusal lowers the instance's share, but ejects nothing: the calls that it still serves would overload others.</summary>
    public static void NoteRefusal(Backend backend, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        record.Counts.Add(CallResult.Refused);
        record.Streak = 0;
        record.Silence = null;
        record.Latency = record.Latency.WithRefusal(now);
    }

    public void NoteFailure(Backend backend, Call call, string cause, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (IsOutdated(record, call, now))
        {
            return;
        }

        HasSuspects = true;
        record.Counts.Add(CallResult.Failed);
        record.FailedAt = now;
        record.Cause = cause;
        if (record.IsEjected(now))
        {
            ProbedEjection(record, now)?.NoteFailure(now);
            return;
        }

        // If the siblings fail too, a streak ejects only where the user has asked for that, or where all may go and failover takes over.
        record.Streak++;
        if (record.Streak >= FailuresMax && (policy.FailuresMax is not null || EjectedMax >= _backends.Length))
        {
            Convict(backend, isSilent: false, now);
        }
        else if (policy.FailuresMax is null)
        {
            Suspect(backend, call, now);
        }
    }

    /// <returns>How many calls have been abandoned since the instance's last response.</returns>
    public long NoteAbandoned(Backend backend, Call call, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (IsOutdated(record, call, now))
        {
            return 0;
        }

        HasSuspects = true;
        record.Latency = record.Latency.WithoutResponse(call.Age, now);
        record.Counts.Add(call.Age >= OutlierPolicy.Patience ? CallResult.Abandoned : CallResult.Cancelled);
        record.AbandonedAt = now;
        record.Silence ??= new Silence(now);
        record.Silence.Add(call);
        return record.Silence.Abandoned;
    }

    /// <summary>Notes the beginning of a response that is neither a failure nor a refusal. Its call may go on for hours.</summary>
    public void NoteResponse(Backend backend, Call response, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        Silence? own = record.Silence;
        record.Silence = null;
        record.LastResponse = (now, response.Age);
        record.Latency = record.Latency.WithResponse(response.Age, now);
        if (!HasSuspects)
        {
            return;
        }

        WatchQueues(record, response, now);
        foreach (Backend other in _backends)
        {
            if (other.Record.Silence is { } silence)
            {
                if (own is not null)
                {
                    silence.Excuse(own);
                }

                JudgeSilence(other, own is null ? silence.CountOne(response) : null, witness: record, now);
            }
        }
    }

    /// <summary>A call that began before an ejection is no probe, and the ejection has accounted for its like.</summary>
    private static bool IsOutdated(InstanceRecord record, Call call, TimeSpan now) =>
        record.IsEjected(now) && now - call.Age < record.Ejection!.Start;

    /// <summary>Whether an instance that responds to some calls has left one unanswered that is neither a long poll nor hasty.</summary>
    /// <param name="witness">The sibling that has answered such a request.</param>
    private static bool IsDropped(Call call, InstanceRecord record, InstanceRecord witness, TimeSpan now)
    {
        // With affinity, the instances have different callers. And a new sibling has not had the time to end a long poll.
        bool isComparable = call.Key is null && now - witness.AbandonedAt > _abandonmentMemory && now - witness.ListedAt > 2 * call.Age;
        bool hasAnsweredLaterCall = record.LastResponse.At > now - call.Age && call.Age > 2 * record.LastResponse.Latency;
        return call.Age >= OutlierPolicy.Patience && isComparable && hasAnsweredLaterCall;
    }

    /// <param name="counted">The abandoned call that the witness's response has just made count; null if there is none.</param>
    private void JudgeSilence(Backend backend, Call? counted, InstanceRecord witness, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (record.IsEjected(now))
        {
            if (counted is not null)
            {
                ProbedEjection(record, now)?.NoteFailure(now);
            }
        }
        else if (record.Silence!.Counted >= FailuresMax && now - record.Silence.Since >= _silenceMin)
        {
            record.Cause = HangCause;
            WatchHangs(record, now);
            Convict(backend, isSilent: true, now);
        }
        else if (policy.FailuresMax is null && counted is { } call && IsDropped(call, record, witness, now))
        {
            record.Cause = HangCause;
            record.FailedAt = now;
            record.Counts.AddLatestFailure();
            record.Suspicion.AddUnanswered();
            JudgeSuspicion(backend, now);
        }
    }

    /// <remarks>
    /// With affinity, one caller whose requests fail everywhere would be passed from instance to instance, and eject each. So a key counts
    /// once, and only against the first instance at which it has failed.
    /// </remarks>
    private void Suspect(Backend backend, Call call, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (call.Key is { } shared && Array.Exists(_backends, it => it != backend && it.Record.FailedKeys?.Contains(shared) == true))
        {
            return;
        }

        double siblingRate = FailureRateBeside(backend, now);
        if (call.Key is not { } key || TryAddKey(record, key))
        {
            record.Suspicion.AddFailure(call.Kind, siblingRate);
        }

        if (record.Streak >= Suspicion.FailuresMin && IsStreakTelling(backend, now))
        {
            record.Suspicion.ConfirmStreak(record.Streak, siblingRate);
        }

        JudgeSuspicion(backend, now);
    }

    private static bool TryAddKey(InstanceRecord record, ulong key)
    {
        List<ulong> keys = record.FailedKeys ??= [];
        if (keys.Contains(key))
        {
            return false;
        }

        if (keys.Count == FailedKeysMax)
        {
            keys.RemoveAt(0);
        }

        keys.Add(key);
        return true;
    }

    private bool IsStreakTelling(Backend backend, TimeSpan now)
    {
        int siblings = 0;
        int failing = 0;
        foreach (Backend other in _backends)
        {
            if (other != backend && !other.Record.IsEjected(now))
            {
                siblings++;
                failing += other.Record.Streak > 0 && now - other.Record.FailedAt < _failureMemory ? 1 : 0;
            }
        }

        return failing < siblings && backend.Record.Streak >= Suspicion.FailuresMin * Math.Min(1 + failing, StreakFactorMax);
    }

    private void JudgeSuspicion(Backend backend, TimeSpan now)
    {
        // The score may stem from the first moments of an outage that has reached the siblings since.
        const double LeadMin = 0.15;
        InstanceRecord record = backend.Record;
        if (record.Suspicion.IsConclusive && record.Counts.LatestFailureRate > FailureRateBeside(backend, now) + LeadMin)
        {
            Convict(backend, isSilent: false, now);
        }
    }

    /// <summary>Of the siblings in service: the higher of their usual rate, and that of their latest calls.</summary>
    private double FailureRateBeside(Backend backend, TimeSpan now)
    {
        double failed = 0;
        double latest = 0;
        double total = 0;
        foreach (Backend other in _backends)
        {
            if (other != backend && !other.Record.IsEjected(now))
            {
                CallCounts counts = other.Record.Counts;
                double calls = counts.Answered + counts.Failed;
                failed += counts.Failed;
                latest += calls * counts.LatestFailureRate;
                total += calls;
            }
        }

        return total > 0 ? Math.Max(failed, latest) / total : 0;
    }
}
