using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Upstreams;

// What follows from the evidence: ejections within the cap, probes and returns.
internal sealed partial class InstanceJudge
{
    private const int EjectionsMax = 10;

    /// <summary>By so much an instance's rate of faults must exceed that of an ejected one to take its place.</summary>
    private const double ReplacementLeadMin = 0.25;

    private static readonly TimeSpan _reviewInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _retention = TimeSpan.FromSeconds(10);

    private TimeSpan _reviewedAt;
    private long _calls;

    /// <summary>Envoy's rule for a percentage: one more may go while fewer than that are out.</summary>
    private int EjectedMax => policy.EjectedPercentMax is { } percent
        ? (int)((((long)percent * _backends.Length) + 99) / 100)
        : Math.Max(_backends.Length / 2, 1);

    /// <summary>Notes that an instance is about to be chosen.</summary>
    public void NoteCall(TimeSpan now)
    {
        _calls++;
        if (now - _reviewedAt >= _reviewInterval)
        {
            Review(now);
        }
    }

    /// <summary>A probe is an ordinary call that the policy gives to an ejected instance, so it never gets more than its turn.</summary>
    public bool IsEligible(Backend backend, TimeSpan now) =>
        !backend.Record.IsEjected(now) || backend.Record.Ejection!.IsProbeDue(now, _calls);

    public void NoteChosen(Backend backend, TimeSpan now)
    {
        if (ProbedEjection(backend.Record, now) is { } ejection && ejection.IsProbeDue(now, _calls))
        {
            ejection.Pause(now, _calls, CountEjected(now));
        }
    }

    /// <returns>Null if the instance is in service, or if the user has fixed the time of an ejection.</returns>
    private Ejection? ProbedEjection(InstanceRecord record, TimeSpan now) =>
        record.IsEjected(now) && policy.BaseEjectionTime is null ? record.Ejection : null;

    private int CountEjected(TimeSpan now) => _backends.Count(backend => backend.Record.IsEjected(now));

    private void Convict(Backend backend, bool isSilent, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (policy.FailuresMax is not null)
        {
            record.Streak = 0;
        }

        if (EjectedMax == 0 || random.Next(100) >= policy.EnforcingPercent)
        {
            ClearEvidence(record);
        }
        else if (!IsOverloaded && TryMakeRoom(isSilent ? 1 : record.Counts.FaultRate, now))
        {
            Eject(backend, isSilent ? 1 : record.Counts.LatestFailureRate, now);
        }
        else
        {
            Retain(backend, now);
        }
    }

    /// <param name="faultRate">Of the instance that needs the room.</param>
    private bool TryMakeRoom(double faultRate, TimeSpan now)
    {
        if (CountEjected(now) < EjectedMax)
        {
            return true;
        }

        Backend? best = _backends.Where(it => ProbedEjection(it.Record, now) is not null).MinBy(static it => it.Record.Counts.FaultRate);
        if (best is null || faultRate < best.Record.Counts.FaultRate + ReplacementLeadMin)
        {
            return false;
        }

        Return(best, "a worse instance has taken its place", now);
        return true;
    }

    private void Eject(Backend backend, double failureRate, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        TimeSpan inService = now - (record.Ejection?.End ?? record.ReturnedAt);
        int forgiven = (int)Math.Min(inService / policy.Interval, record.Ejections);
        record.Ejections = Math.Min(record.Ejections - forgiven + 1, EjectionsMax);
        TimeSpan duration = (policy.BaseEjectionTime ?? OutlierPolicy.DefaultEjectionTime) * record.Ejections;
        record.Ejection = new Ejection(now, duration, record.Ejections, BestDeliveryRate(except: backend, now) ?? 1);
        record.RetainedUntil = now;
        record.Counts.Restart(failureRate);
        ClearEvidence(record);
        ProbedEjection(record, now)?.Pause(now, _calls, CountEjected(now));
        Changes.Add(new InstanceChange(backend, InstanceChangeKind.Ejected, record.Cause, duration));
    }

    private void Retain(Backend backend, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        if (record.RetainedUntil <= now)
        {
            Changes.Add(new InstanceChange(backend, InstanceChangeKind.Retained, record.Cause));
        }

        record.RetainedUntil = now + _retention;
        record.Silence = null;
    }

    private void Return(Backend backend, string reason, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        record.ReturnedAt = record.IsEjected(now) ? now : record.Ejection!.End;
        record.Ejection = null;
        record.Counts.Fade(0);
        record.Latency = default;
        record.Share = 1;
        Changes.Add(new InstanceChange(backend, InstanceChangeKind.Returned, reason));
    }

    private static void ClearEvidence(InstanceRecord record)
    {
        record.Streak = 0;
        record.Silence = null;
        record.Suspicion.Clear();
    }

    private void Review(TimeSpan now)
    {
        double fading = CallCounts.FadingAfter(now - _reviewedAt);
        _reviewedAt = now;
        bool hasSuspects = false;
        foreach (Backend backend in _backends)
        {
            InstanceRecord record = backend.Record;
            Forget(record, fading, now);
            if (record.Ejection is not null && !record.IsEjected(now))
            {
                Return(backend, "its ejection has ended", now);
            }

            hasSuspects |= record is not { Ejection: null, Silence: null, Suspicion.IsEmpty: true, Share: 1 };
            hasSuspects |= now - record.AbandonedAt < _failureMemory;
        }

        HasSuspects = hasSuspects;
        ReviewLoad(now);
    }

    private static void Forget(InstanceRecord record, double fading, TimeSpan now)
    {
        record.Counts.Fade(fading);
        if (now - record.FailedAt > _failureMemory)
        {
            record.Suspicion.Clear();
            record.FailedKeys = null;
        }

        if (now - record.AbandonedAt > _abandonmentMemory)
        {
            record.Silence = null;
        }
    }
}
