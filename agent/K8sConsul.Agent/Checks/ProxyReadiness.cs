using K8sConsul.Clustering.Sync;
using K8sConsul.Outcomes;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Checks;

/// <summary>
/// Makes the checks of a proxy follow its readiness. Its usual check only connects to a port, which also works while the proxy cannot
/// serve, and while another program has that port.
/// </summary>
/// <remarks>
/// Several processes can have one ID, in a handover or by mistake, and one that is ready suffices. Silence never fails a check.
/// </remarks>
/// <param name="runNow">Runs the check with this ID, unless it has no probe.</param>
internal sealed class ProxyReadiness(Func<LocalSnapshot> local, Action<string> runNow, TimeProvider time)
{
    private const int ProcessesMax = 4;

    /// <summary>How long a report counts.</summary>
    private static readonly TimeSpan _lifetime = ReportLimits.ProxyInterval * 4;

    /// <summary>A longer gap means that a report is missing. The proxy may have had its listener closed meanwhile.</summary>
    private static readonly TimeSpan _gapMax = ReportLimits.ProxyInterval * 1.5;

    private readonly Lock _lock = new();

    /// <summary>By proxy ID: the last report of each process, with the newest first.</summary>
    private readonly Dictionary<string, Claim[]> _claims = new(StringComparer.Ordinal);

    /// <param name="report">Of the kind of a proxy. If it names one, its sender must be authorized for that.</param>
    public void Take(PartReport report)
    {
        LocalSnapshot registered = local();
        bool isProxy = registered.TryGetService(report.ProxyId, out LocalService? proxy) && proxy.Record.Kind == report.Kind;
        if (!isProxy || !Record(report, registered))
        {
            return;
        }

        // A check that has the right result already keeps its turn.
        string? reason = WhyNotReady(report.ProxyId);
        foreach (LocalCheck check in registered.ChecksOf(report.ProxyId))
        {
            if (!Shows(check.Record, reason))
            {
                runNow(check.Id);
            }
        }
    }

    /// <returns>Null unless the check belongs to a proxy that has said that it is not ready.</returns>
    public string? WhyCheckFails(string checkId) =>
        local().Checks.TryGetValue(checkId, out LocalCheck? check) && WhyNotReady(check.ServiceId) is { } reason
            ? LocalState.ProxyNotReady + reason
            : null;

    /// <param name="reason">Null for a proxy that is ready.</param>
    private static bool Shows(CheckRecord check, string? reason)
    {
        if (reason is null)
        {
            return check.Status == CheckStatus.Passing;
        }

        bool hasOtherReason = check.Output.StartsWith(LocalState.ProxyNotReady, StringComparison.Ordinal)
            && check.Output != LocalState.ProxyNotReady + reason;
        return check.Status == CheckStatus.Critical && !hasOtherReason;
    }

    private string? WhyNotReady(string proxyId)
    {
        lock (_lock)
        {
            Claim[] current = CurrentOf(proxyId);
            return current.Length > 0 && Array.TrueForAll(current, static claim => claim.NotReady.Length > 0) ? current[0].NotReady : null;
        }
    }

    /// <returns>Whether the process's readiness, or the reason for its absence, may have changed.</returns>
    private bool Record(PartReport report, LocalSnapshot registered)
    {
        lock (_lock)
        {
            if (!_claims.ContainsKey(report.ProxyId))
            {
                ForgetDeregistered(registered);
            }

            Claim[] current = CurrentOf(report.ProxyId);
            Claim? last = Array.Find(current, claim => claim.Instance == report.Instance);
            IEnumerable<Claim> others = current.Where(claim => claim.Instance != report.Instance).Take(ProcessesMax - 1);
            if (report.Leaving)
            {
                _claims[report.ProxyId] = [.. others];
                return false;
            }

            var next = new Claim(report.Instance, ReportLimits.CutError(report.NotReady), time.GetTimestamp());
            _claims[report.ProxyId] = [next, .. others];
            return last is null || last.NotReady != next.NotReady || time.GetElapsedTime(last.At) > _gapMax;
        }
    }

    private void ForgetDeregistered(LocalSnapshot registered)
    {
        foreach (string id in _claims.Keys.Where(id => !registered.Services.ContainsKey(id)).ToArray())
        {
            _claims.Remove(id);
        }
    }

    private Claim[] CurrentOf(string proxyId) =>
        Array.FindAll(_claims.GetValueOrDefault(proxyId, []), claim => time.GetElapsedTime(claim.At) < _lifetime);

    private sealed record Claim(string Instance, string NotReady, long At);
}
