using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

public sealed partial class LocalState
{
    /// <summary>The beginning of the output of a check whose proxy has said why it is not ready.</summary>
    public const string ProxyNotReady = "The proxy is not ready: ";

    // Armed while output of that check waits to be synced. Touched only under the lock.
    private readonly Dictionary<string, ITimer> _deferrals = new(StringComparer.Ordinal);

    /// <summary>
    /// Takes a result. The first result and a change of status are synced at once. A change of output alone waits, so that a chatty
    /// check does not write to the catalog with each run. The reports of gateways and of proxies that are not ready do not wait.
    /// </summary>
    /// <returns>False when there is no such check.</returns>
    public bool UpdateCheck(string id, string status, string output)
    {
        bool dirty;
        lock (_lock)
        {
            if (!_current.Checks.TryGetValue(id, out LocalCheck? check))
            {
                return false;
            }

            (LocalSnapshot next, dirty) = Update(_current, check, status, output, StatusOrigin.Result);
            _current = ReferenceEquals(next, _current) ? next : SettleAliases(next, check.ServiceId);
        }

        if (dirty)
        {
            _syncNeeded();
        }

        return true;
    }

    /// <summary>These gateways put their present problem into the output of a TTL check. It rarely changes, so it need not wait.</summary>
    private static bool IsGatewayReport(LocalSnapshot snapshot, LocalCheck check) =>
        check.Record.Type == "ttl"
        && snapshot.Services.GetValueOrDefault(check.ServiceId)?.Record.Kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway;

    /// <summary>The first reason for which a proxy is not ready is seldom the lasting one, so the next must not wait either.</summary>
    private static bool IsProxyReport(LocalSnapshot snapshot, LocalCheck check, string output) =>
        output.StartsWith(ProxyNotReady, StringComparison.Ordinal)
        && snapshot.Services.GetValueOrDefault(check.ServiceId) is { Record.Kind.Length: > 0 };

    private (LocalSnapshot Next, bool Dirty) Update(
        LocalSnapshot snapshot, LocalCheck check, string status, string output, StatusOrigin origin)
    {
        if (_options.DiscardCheckOutput)
        {
            output = "";
        }

        bool isFirst = check.Origin != origin;
        if (check.Status == status && string.Equals(check.Record.Output, output, StringComparison.Ordinal))
        {
            // The record stays the same, but it may have been withheld from the catalog until now.
            return isFirst ? (snapshot.WithCheck(check with { Origin = origin }), true) : (snapshot, false);
        }

        LocalCheck updated = check with
        {
            Record = check.Record with { Status = status, Output = output },
            Origin = origin,
            CriticalSince = status != CheckStatus.Critical ? null : check.CriticalSince ?? _time.GetTimestamp(),
            Revision = ++_revision,
        };
        if (!isFirst
            && check.Status == status
            && _options.CheckUpdateInterval > TimeSpan.Zero
            && !IsGatewayReport(snapshot, check)
            && !IsProxyReport(snapshot, check, output))
        {
            Defer(check.Id);
            return (snapshot.WithCheck(updated with { OutputDeferred = true }), false);
        }

        CancelDeferral(check.Id);
        return (snapshot.WithCheck(updated with { InSync = false, OutputDeferred = false }), true);
    }

    private void Defer(string id)
    {
        if (_disposed || _deferrals.ContainsKey(id))
        {
            return;
        }

        TimeSpan interval = _options.CheckUpdateInterval;
        TimeSpan delay = (interval / 2) + _stagger(interval);
        ITimer? timer = null;
        timer = _time.CreateTimer(_ => DeferralDue(id, timer), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _deferrals.Add(id, timer);
        timer.Change(delay, Timeout.InfiniteTimeSpan);
    }

    private void DeferralDue(string id, ITimer? timer)
    {
        lock (_lock)
        {
            // A timer that fires while its check is being replaced belongs to the check that is gone.
            if (timer is null || !_deferrals.TryGetValue(id, out ITimer? armed) || !ReferenceEquals(armed, timer))
            {
                return;
            }

            CancelDeferral(id);
            if (!_current.Checks.TryGetValue(id, out LocalCheck? check))
            {
                return;
            }

            _current = _current.WithCheck(check with { InSync = false, OutputDeferred = false, Revision = ++_revision });
        }

        _syncNeeded();
    }

    private void CancelDeferral(string id)
    {
        if (_deferrals.Remove(id, out ITimer? timer))
        {
            timer.Dispose();
        }
    }
}
