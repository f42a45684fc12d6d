namespace K8sConsul.Proxy.Upstreams;

// Moving calls away from an instance helps only while the others have room for them. This part gives each instance its share, and
// suspends ejections and shares when they overload the others.
internal sealed partial class InstanceJudge
{
    /// <summary>An instance in service keeps enough calls to show its recovery.</summary>
    private const double ShareMin = 0.1;

    /// <summary>A share above this is taken for chance.</summary>
    private const double ShareTolerance = 0.75;

    /// <summary>The rates of an instance say little before it has had so many recent calls.</summary>
    private const double CallsMin = 4;

    /// <summary>A difference between two rates that chance explains.</summary>
    private const double RateTolerance = 0.05;

    private const string CannotKeepUp = "the other instances cannot keep up without it";

    /// <summary>Two hangs that are further apart have separate causes.</summary>
    private static readonly TimeSpan _hangMovesWithin = TimeSpan.FromSeconds(15);

    private readonly QueueDetector _queues = new();
    private readonly SuspensionSchedule _suspensions = new();

    /// <summary>While it is true, no instance is ejected, and all have their full shares.</summary>
    public bool IsOverloaded { get; private set; }

    /// <summary>Whether an instance in service answers nearly all its calls, and so can probably take more.</summary>
    public bool HasRoom { get; private set; } = true;

    private void ReviewLoad(TimeSpan now)
    {
        IsOverloaded = _suspensions.IsActive(now);
        if (HasSuspects && policy.IsAutomatic)
        {
            WatchDeliveryRates(now);
        }

        AssignShares(now);
    }

    private void WatchQueues(InstanceRecord responder, Call response, TimeSpan now)
    {
        if (policy.IsAutomatic
            && !responder.IsEjected(now)
            && _queues.Add(response.Age, now)
            && Array.Exists(_backends, backend => backend.Record.IsEjected(now) || backend.Record.Share < 1))
        {
            Suspend(CannotKeepUp, now);
        }
    }

    /// <summary>
    /// A queue that is longer than its callers wait looks like a hang. But it drains once its instance is ejected, and then grows at
    /// the instance that gets those calls. Without a suspension, the instances would take turns at being ejected for ever.
    /// </summary>
    private void WatchHangs(InstanceRecord hanging, TimeSpan now)
    {
        if (!policy.IsAutomatic || CountEjected(now) == 0)
        {
            return;
        }

        hanging.HungUnderLoadAt = now;
        if (Array.Exists(_backends, backend => HasJustDrained(backend.Record, now)))
        {
            Suspend(CannotKeepUp, now);
        }
    }

    private static bool HasJustDrained(InstanceRecord record, TimeSpan now) =>
        now - record.HungUnderLoadAt < _hangMovesWithin && record.LastResponse.At > record.HungUnderLoadAt && record.Silence is null;

    private void WatchDeliveryRates(TimeSpan now)
    {
        Backend[] ejected = Array.FindAll(_backends, backend => backend.Record.IsEjected(now));
        if (ejected.Length == 0 || BestDeliveryRate(except: null, now) is not { } best)
        {
            return;
        }

        double ofOthers = (_backends.Length - ejected.Length) * ejected.Max(static it => it.Record.Ejection!.SiblingRate);
        double withoutEjections = (ofOthers + ejected.Sum(static it => it.Record.Counts.DeliveryRate)) / _backends.Length;
        if (best < withoutEjections - RateTolerance)
        {
            Suspend("the other instances fail more calls without it", now);
        }
        else if (best < RateTolerance && _suspensions.TryStartTrial(now))
        {
            // Instances that answered nothing at the ejection cannot get worse, so only less load shows whether they are overloaded.
            ReturnAll("the other instances answer almost no calls", now);
        }
    }

    private void Suspend(string reason, TimeSpan now)
    {
        _suspensions.Start(now);
        ReturnAll(reason, now);
    }

    private void ReturnAll(string reason, TimeSpan now)
    {
        IsOverloaded = true;
        foreach (Backend backend in _backends)
        {
            backend.Record.Share = 1;
            if (backend.Record.IsEjected(now))
            {
                Return(backend, reason, now);
            }
        }
    }

    /// <returns>Null if no instance in service has had enough calls.</returns>
    private double? BestDeliveryRate(Backend? except, TimeSpan now)
    {
        double? best = null;
        foreach (Backend backend in _backends)
        {
            CallCounts counts = backend.Record.Counts;
            if (backend != except && !backend.Record.IsEjected(now) && counts.Total + counts.Cancelled >= CallsMin)
            {
                best = Math.Max(best ?? 0, counts.DeliveryRate);
            }
        }

        return best;
    }

    private void AssignShares(TimeSpan now)
    {
        double best = ShareMin;
        foreach (Backend backend in _backends)
        {
            best = backend.Record.IsEjected(now) ? best : Math.Max(best, ServedRate(backend.Record.Counts));
        }

        HasRoom = (BestDeliveryRate(except: null, now) ?? 1) >= 1 - RateTolerance;
        foreach (Backend backend in _backends)
        {
            InstanceRecord record = backend.Record;
            double share = record.RetainedUntil > now ? ShareMin : Math.Max(ServedRate(record.Counts) / best, ShareMin);
            record.Share = share > ShareTolerance || IsOverloaded || record.IsEjected(now) ? 1 : share;
        }

        // A few assumed answers keep the first failures of a new instance from cutting its share. Abandoned calls may be long polls.
        static double ServedRate(CallCounts counts) => (counts.Answered + CallsMin) / (counts.Total - counts.Abandoned + CallsMin);
    }
}
