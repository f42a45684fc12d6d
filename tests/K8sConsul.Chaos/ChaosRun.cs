using System.Globalization;
using K8sConsul.Chaos.Cluster;
using K8sConsul.Chaos.Faults;
using K8sConsul.Chaos.Load;
using K8sConsul.Chaos.Report;

namespace K8sConsul.Chaos;

/// <summary>One run from the first server's start to the report.</summary>
internal static class ChaosRun
{
    private static readonly TimeSpan BetweenLines = TimeSpan.FromSeconds(30);

    /// <returns>Whether every promise was kept.</returns>
    public static async Task<bool> RunAsync(ChaosOptions options, TextWriter output, CancellationToken stop)
    {
        if (ProgramFile.WhyAbsent(options) is { } reason)
        {
            throw new ChaosException(reason);
        }

        string report = options.ReportPath is { } path ? Directory.CreateDirectory(path).FullName : Directory.CreateTempSubdirectory("k8sconsul-chaos-").FullName;
        await output.WriteLineAsync($"{options.Command}\nreport: {report}", CancellationToken.None);
        bool shiftsClocks = WallClock.Library is not null && Schedule.Wanted(options).Any(f => f.Needs.HasFlag(Facilities.Faketime));
        await using AgentCluster cluster = await AgentCluster.CreateAsync(options, shiftsClocks, report);
        var recorder = new Recorder();
        var schedule = new Schedule(options, FacilitiesOf(cluster));
        if (schedule.Possible.Count == 0)
        {
            throw new ChaosException("none of the wanted faults is possible here");
        }

        await using var faultLog = new StreamWriter(Path.Combine(report, "faults.log"));
        var faults = new FaultDriver(cluster, schedule, () => recorder.Now, faultLog);
        var leaders = new LeaderWatch(cluster, () => recorder.Now);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        cluster.Start();
        Task watching = leaders.RunAsync(end.Token);
        await PrepareAsync(cluster);

        recorder.BeginLoad();

        // The earlier program may be of release 2.2, to which no server can go back after the first key with a TTL.
        bool usesExpiry = !schedule.Possible.Any(fault => fault.Needs.HasFlag(Facilities.PreviousRelease));
        await using var load = new Workload(options, cluster, recorder, usesExpiry);
        var verification = new Verification(cluster, recorder, load);
        Task telling = TellAsync(recorder, leaders, output, end.Token);
        await faults.RunAsync(recorder.Now + options.Duration, stop);
        TimeSpan ended = recorder.Now;
        await verification.FinishAsync(faults.Failure);
        await end.CancelAsync();
        await Task.WhenAll(watching, telling);
        foreach (AgentProcess agent in cluster.Agents)
        {
            agent.Dispose();
        }

        verification.CheckHistories(options.Minutes);
        var results = new RunResults(options, schedule, faults, leaders, recorder, verification, ended);
        string text = TextReport.Format(results);
        await File.WriteAllTextAsync(Path.Combine(report, "report.md"), text, CancellationToken.None);
        await File.WriteAllTextAsync(Path.Combine(report, "timeline.svg"), Timeline.Draw(results), CancellationToken.None);
        await output.WriteLineAsync(text, CancellationToken.None);
        if (verification.Violations.Count == 0)
        {
            Directory.Delete(Path.Combine(report, "data"), recursive: true);
            return true;
        }

        await HistoryFile.WriteAsync(Path.Combine(report, "history.txt"), recorder);
        await HistoryFile.WriteWatchesAsync(Path.Combine(report, "watches.txt"), load);
        await output.WriteLineAsync(
            $"{report} has all operations in history.txt and watches.txt, and the agents' data in data.", CancellationToken.None);
        await output.WriteLineAsync($"The same schedule again:\n  {options.Command}", CancellationToken.None);
        return false;
    }

    private static Facilities FacilitiesOf(AgentCluster cluster) =>
        (cluster.Network.HasNetem ? Facilities.Netem : Facilities.None)
        | (WallClock.Library is not null ? Facilities.Faketime : Facilities.None)
        | (Command.IsInstalled("strace") ? Facilities.Strace : Facilities.None)
        | (cluster.PreviousProgram is not null ? Facilities.PreviousRelease : Facilities.None)
        | (cluster.Clients.Length > 0 ? Facilities.ClientAgents : Facilities.None);

    /// <summary>A leader, all agents with it, the node that the sessions and services belong to, and a token for the copies.</summary>
    private static async Task PrepareAsync(AgentCluster cluster)
    {
        const string Node = $$"""{"Node":"{{Client.Node}}","Address":"192.0.2.1"}""";
        await Membership.SettleAsync(cluster);
        await cluster.InsistAsync(cluster.Servers[0], "PUT", "/v1/catalog/register", Node);
        await CopyLoad.CreateTokenAsync(cluster);
        await cluster.UntilAsync("a leader is known", () => Task.FromResult(cluster.Leader is not null));
    }

    private static async Task TellAsync(Recorder recorder, LeaderWatch leaders, TextWriter output, CancellationToken stop)
    {
        TimeSpan next = recorder.Now + BetweenLines;
        while (!stop.IsCancellationRequested)
        {
            if (recorder.Now >= next)
            {
                next += BetweenLines;
                int operations = recorder.Counts.Values.Sum();
                string progress = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{recorder.Now.TotalSeconds,6:0} s: {operations} operations, {leaders.Changes.Count} leaders");
                await output.WriteLineAsync(progress, CancellationToken.None);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
