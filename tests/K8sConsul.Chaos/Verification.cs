using System.Globalization;
using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Cluster;
using K8sConsul.Chaos.Load;
using K8sConsul.Histories;

namespace K8sConsul.Chaos;

/// <summary>What was promised, and whether it was kept: a line for each, and the text of what was not.</summary>
internal sealed class Verification(AgentCluster cluster, Recorder recorder, Workload load)
{
    /// <summary>In a shorter run, a few long faults can cover every moment at which a renewal is due.</summary>
    private const double RenewalMinutesMin = 1;

    public List<(string Promise, string Result)> Results { get; } = [];

    public List<string> Violations { get; } = [];

    /// <summary>While the agents still run. After a failure the cluster is broken, so there is no final state to wait for.</summary>
    /// <param name="faultFailure">What went wrong during a fault, if anything.</param>
    public async Task FinishAsync(string? faultFailure)
    {
        Judge("no stray votes, no clone is admitted, no token is deleted early, and restarted agents return", faultFailure);
        if (faultFailure is null && !cluster.Crashed.Any())
        {
            await JudgeAsync("the cluster recovers after all is mended", load.FinishAsync);
            await ConvergeAsync();
            await JudgeAsync("a consistent read is answered after all is mended", ReadAllAsync);
        }

        await load.StopAsync();
        if (Violations.Count == 0 && !cluster.Crashed.Any())
        {
            await JudgeAsync("copies are compared after a tree deletion, a restore and an overflow", load.Copies.RunScenarioAsync);
        }

        string crashed = string.Join(", ", cluster.Crashed);
        Judge("no agent exited unasked", crashed.Length == 0 ? null : crashed + " exited: see the log's end");
    }

    /// <param name="minutes">How long the faults went on.</param>
    public void CheckHistories(double minutes)
    {
        const string Renewed = "the load has renewed what has a TTL";
        Judge("the load has used changes of keys, and the views of any client agents", FindUnusedFeature());
        if (minutes >= RenewalMinutesMin)
        {
            Judge(Renewed, FindMissingRenewal());
        }
        else
        {
            Results.Add((Renewed, "not checked, because the run is too short"));
        }

        CheckKeys();
        CheckSessions();
        CheckExpiringKeys();
        CheckCopies();
        foreach (Subject subject in Subject.All)
        {
            CheckSubject(subject);
        }
    }

    /// <summary>The checks of a feature pass trivially if every request for it has failed, or has taken another path.</summary>
    private string? FindUnusedFeature()
    {
        if (load.Copies.Watchers.All(watcher => watcher.ChangeResponses == 0))
        {
            return "no copy of a prefix was kept by changes";
        }

        return cluster.Clients.Length > 0 && !load.Watchers.Any(watcher => watcher.HasUsedView) ? "no response came from a view" : null;
    }

    private string? FindMissingRenewal()
    {
        if (!load.Owners.Any(owner => owner.Sessions.Exists(session => session.Renewals.Count > 1)))
        {
            return "no session was renewed";
        }

        bool hasRenewedKey = load.KeyOwners.Any(owner => owner.Keys.Exists(key => key.Renewals > 0));
        return load.KeyOwners.Count > 0 && !hasRenewedKey ? "no key was renewed" : null;
    }

    private void CheckCopies()
    {
        IReadOnlyList<CopyWatcher> copies = load.Copies.Watchers;
        int comparisons = copies.Sum(copy => copy.WholeComparisons);
        JudgeEach($"each copy of a prefix equals ?recurse at its index ({comparisons:N0} compared whole)", copies, copy => copy.Violation);
    }

    private void CheckSessions()
    {
        SessionHistory[] sessions = [.. load.Owners.SelectMany(owner => owner.Sessions)];
        JudgeEach($"no session expires early ({sessions.Length:N0} sessions)", sessions, SessionChecker.CheckNotEarly);
        if (load.FinalVersions.Count == Subject.All.Count)
        {
            JudgeEach("a session that is not renewed expires", sessions, SessionChecker.CheckExpired);
        }
    }

    private void CheckExpiringKeys()
    {
        if (load.KeyOwners.Count == 0)
        {
            Results.Add(("no key expires early", "not checked, because agents go back to the previous release"));
            return;
        }

        ExpiringKey[] keys = [.. load.KeyOwners.SelectMany(owner => owner.Keys)];
        JudgeEach($"no key expires early ({keys.Length:N0} keys)", keys, key => key.CheckNotEarly());
        if (load.FinalVersions.Count == Subject.All.Count)
        {
            JudgeEach("a key that is not renewed expires", keys, key => key.CheckExpired());
        }
    }

    private void CheckSubject(Subject subject)
    {
        Transaction[] transactions = [.. load.Writers.Where(w => w.Subject == subject).SelectMany(w => w.Transactions)];
        WatchHistory[] watches = [.. load.Watchers.Where(w => w.Subject == subject).Select(w => w.History)];
        var checker = new SubjectChecker(transactions);
        string name = subject.Name;
        int responses = watches.Sum(watch => watch.Observations.Count);
        JudgeEach($"{name}: watchers see only states that existed ({responses:N0} responses)", watches, checker.CheckStates);
        JudgeEach($"{name}: no index goes back in a view or in current reads", watches, SubjectChecker.CheckOrder);
        if (load.FinalVersions.TryGetValue(subject, out int final))
        {
            Judge($"{name}: transactions commit once and in order ({final:N0} versions)", checker.CheckTransactions(final));
            JudgeEach($"{name}: all {watches.Length} watchers reach the final state", watches, w => SubjectChecker.CheckFinalState(w, final));
        }
    }

    private void CheckKeys()
    {
        Operation[] writes = [.. recorder.Writes];
        Operation[] consistent = [.. recorder.Reads(ReadMode.Consistent)];
        Operation[] plain = [.. recorder.Reads(ReadMode.Default)];
        Operation[] stale = [.. recorder.Reads(ReadMode.Stale)];
        JudgeHistory("consistent reads and all changes have one order", Linearizability.Check([.. writes, .. consistent]), writes.Length + consistent.Length);
        JudgeHistory(
            "default reads, consistent reads and all changes have one order",
            Linearizability.Check([.. writes, .. consistent, .. plain]),
            writes.Length + consistent.Length + plain.Length);
        JudgeHistory(
            "no server goes back between two starts, an index means one entry everywhere",
            StaleReads.Check([.. stale, .. consistent.Select(WithoutServer), .. plain.Select(WithoutServer)]),
            stale.Length + consistent.Length + plain.Length);
    }

    /// <summary>A read that the leader answered for a server says nothing about that server's own copy.</summary>
    private static Operation WithoutServer(Operation read) => read with { Server = null };

    private void JudgeHistory(string promise, CheckResult result, int operations)
    {
        string size = string.Create(CultureInfo.InvariantCulture, $"{promise} ({operations:N0} operations)");
        if (result.IsUndecided)
        {
            Results.Add((size, "undecided"));
            Violations.Add($"undecided: {promise}\n{result.Explanation}");
            return;
        }

        Judge(size, result.Explanation);
    }

    private void JudgeEach<T>(string promise, IEnumerable<T> histories, Func<T, string?> check)
    {
        string[] violations = [.. histories.Select(check).OfType<string>()];
        Judge(promise, violations.Length == 0 ? null : string.Join('\n', violations));
    }

    private async Task JudgeAsync(string promise, Func<Task> step)
    {
        try
        {
            await step();
            Judge(promise, null);
        }
        catch (ChaosException failure)
        {
            Judge(promise, failure.Message);
        }
    }

    private void Judge(string promise, string? violation)
    {
        Results.Add((promise, violation is null ? "kept" : "BROKEN"));
        if (violation is not null)
        {
            Violations.Add($"broken: {promise}\n{violation}");
        }
    }

    private async Task ConvergeAsync()
    {
        string[] copies = [];
        try
        {
            await cluster.UntilAsync("all servers hold the same", async () =>
            {
                HttpAnswer[] answers = await Task.WhenAll(cluster.Servers.Select(s => s.SendAsync("GET", "/v1/kv/?recurse&stale")));
                copies = [.. answers.Select(a => a.Body)];
                return Array.TrueForAll(answers, a => a.IsOk && a.Body == answers[0].Body);
            });
            Judge("all servers hold the same after all is mended", null);
        }
        catch (ChaosException failure)
        {
            IEnumerable<string> each = cluster.Servers.Zip(copies, (s, copy) => $"{s.Name}: {copy.Length} characters, {copy[..Math.Min(200, copy.Length)]}");
            Judge("all servers hold the same after all is mended", failure.Message + "\n" + string.Join('\n', each));
        }
    }

    /// <summary>One last read of every key there was, so that what was lost without a trace is missed.</summary>
    private async Task ReadAllAsync()
    {
        long invoked = recorder.Moment;
        HttpAnswer answer = await cluster.InsistAsync(cluster.LeaderOr(0), "GET", $"/v1/kv/{KeySpace.Prefix}?recurse&consistent");
        long returned = recorder.Moment;
        Dictionary<string, KvEntry> present = KvEntry.Parse(answer.Body).ToDictionary(e => e.Key, StringComparer.Ordinal);
        foreach (string key in recorder.Writes.Select(o => o.Key).Where(k => k.Length > 0).Distinct(StringComparer.Ordinal).ToList())
        {
            var read = new Operation { Client = -1, Key = key, Kind = OperationKind.Read, Invoked = invoked, Returned = returned, Server = "at the end" };
            recorder.Add(ReadMode.Consistent, present.TryGetValue(key, out KvEntry? entry) ? entry.AsSeenBy(read) : read);
        }
    }
}
