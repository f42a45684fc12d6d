using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether there is a leader, and whether all servers follow it.</summary>
internal static class QuorumCheck
{
    private const string NoLeader = "There is no leader, so writes and all but stale reads fail.";

    private const string CutOff =
        "The server that responded reaches no leader, so writes and all but stale reads through it fail. The others may have one.";

    private const string AwaitPod = "\"kubectl describe consulcluster\" says what the operator waits for, and \"kubectl describe pod\" why "
        + "that server's pod does not run. After a drain, it needs a node on which it can use its volume, so uncordon or add one.";

    private const string RestartOrRecover =
        "Start the missing servers with their data, and they will elect a leader. Only if they are lost for good, "
        + "run \"consul operator raft recover -h\".";

    private const string AwaitVotes =
        "Enough servers have joined, so run this again in half a minute. Each gets its vote 10 seconds after it has caught up.";

    private const string RepairNetwork = "If the missing servers run, repair the network to them, and do nothing else. Otherwise:";

    private const string ResumeServers =
        "Resume or restart the servers that hang, and they will elect a leader. If they respond on their own machines, run "
        + "\"consul status\" there.";

    private const string RestartOrAnnotate =
        "Bring the missing servers back with their volumes, and they will elect a leader. Only if they are lost for good, "
        + "set the annotation k8sconsul.io/recover-quorum of the ConsulCluster to its UID.";

    private const string AskElsewhere = "This server reaches no other agent, so it may be cut off itself. First run \"consul status\" on "
        + "another machine. If that has a leader, repair this server's network, and do nothing else. Otherwise:";

    private const string FinishRecovery =
        "If the recovery was meant to keep all of these servers, stop them, run \"consul operator raft recover\" with the same names on "
        + "every survivor, and start them. Otherwise stop the servers that it gave up, and start them only with empty data directories.";

    private const string RejoinEmpty =
        "To keep the data of this cluster, stop that server and start it with an empty data directory and a join address, and without "
        + "\"bootstrap\". Save a snapshot of it first if it has accepted writes. " + ResetClients;

    private const string ResetClients = "Once the other cluster has stopped, stop each client agent that has followed it, "
        + "delete the file cluster-id in its data directory, and start it.";

    private const string CheckSilentServer = "Gossip takes some seconds to notice that a server has stopped. If it does run, "
        + "check its load, its certificate and port 8300.";

    /// <summary>The default of autopilot's <c>max_trailing_logs</c>.</summary>
    private const int LagMax = 250;

    /// <summary>A server that receives entries this soon keeps up, however many are on their way.</summary>
    private static readonly TimeSpan _busyAgeMax = TimeSpan.FromSeconds(1);

    public static PartStatus Run(Observations seen)
    {
        if (!seen.Cluster.HasValue)
        {
            return WithoutReport(seen, seen.Cluster.Gap);
        }

        ClusterOverview cluster = seen.Cluster.Value;
        int responding = cluster.Servers.Count(static server => server is { IsVoter: true, Responds: true });
        string voters = $"{Phrases.Number(responding)} of {Phrases.Count(cluster.VoterCount, "voter")} up";
        OverviewServer? leader = cluster.Servers.Find(static server => server.IsLeader);

        // A busy leader may miss the short deadline of the report while its followers still hear it.
        leader ??= cluster.Servers.Find(server => !server.Responds && server.Address == seen.Leader.Value);

        // A leader without a quorum steps down within seconds, so a missed response is no evidence against one that still leads.
        int alive = cluster.Servers.Count(server => server.IsVoter && (server.Responds || cluster.IsAliveInGossip(server)));
        // The response of a leader proves nothing if it may be that of another cluster.
        bool hasHeardLeader = seen.LeaderFindings.HasValue && cluster.OtherClusters.Findings.Count == 0;
        if (leader is { Responds: false } && alive < cluster.QuorumSize && hasHeardLeader)
        {
            return new PartStatus($"{leader.Name} leads", [OutsideGossip(cluster)], Gap: null);
        }

        if (leader is null || alive < cluster.QuorumSize)
        {
            Problem problem = IsolationProblems.OfJoin(seen)
                ?? (cluster.VoterCount == 0 ? Unformed(cluster, seen) : Leaderless(cluster, responding));
            return new PartStatus($"no leader, {voters}", [problem], Gap: null);
        }

        // A voter that receives nothing confirms nothing.
        int stuck = cluster.Servers.Count(static server => server is { IsVoter: true, Responds: true } && IsStuck(server));
        int spare = cluster.SpareVoters - stuck;
        string tolerance = spare switch
        {
            < 0 => "may lose its quorum",
            0 => "tolerates no failure",
            _ => $"tolerates {Phrases.Count(spare, "failure")}",
        };
        Problem[] problems = [.. ServerProblems(cluster, seen, tolerance), .. SizeProblems(cluster, seen)];
        return new PartStatus($"{leader.Name} leads, {voters}, {tolerance}", problems, Gap: null);
    }

    /// <summary>The leader's address needs no permission, so a lost quorum shows with any token.</summary>
    private static PartStatus WithoutReport(Observations seen, Gap gap)
    {
        if (seen.Leader.Value is { Length: > 0 } address)
        {
            return new PartStatus($"{address} leads", [], gap);
        }

        if (seen.Leader.HasValue)
        {
            var leaderless = new Problem(
                "no-leader",
                Severity.Down,
                NoLeader,
                $"The server that responded knows no leader. Details are missing: {gap.Reason}.",
                "If servers are down, start them. For details, run \"consul status\" on each server, with a token that has operator:read.");
            if (seen.Agent.Value is { } agent && IsolationProblems.LiveServers(seen).Length > 1)
            {
                // The others may well have a leader.
                string next = "Gossip reports several servers as alive, so run \"consul status\" on each, with operator:read. "
                    + "If the others have a leader, open port 8300 of the server that has none for TCP. Otherwise start missing servers.";
                leaderless = leaderless with { Symptom = CutOff, NextStep = next, Nodes = [agent.Name] };
            }
            else if (IsAlone(seen.Members().Value ?? []))
            {
                leaderless = leaderless with { NextStep = $"{AskElsewhere} {leaderless.NextStep}", MayBeCutOff = true };
            }

            return new PartStatus("no leader", [IsolationProblems.OfJoin(seen) ?? leaderless], gap);
        }

        if (seen.Leader.Gap.Kind == GapKind.Denied)
        {
            return PartStatus.Unseen(gap);
        }

        Problem isolation = IsolationProblems.OfJoin(seen) ?? IsolationProblems.OfCalls(seen, seen.Leader.Gap);
        return new PartStatus("no server is reachable", [isolation], Gap: null);
    }

    /// <summary>A server asks only those whom its gossip reports as alive. The leader has responded, so that gossip is wrong.</summary>
    private static Problem OutsideGossip(ClusterOverview cluster)
    {
        string[] present = [.. cluster.Servers.Where(static server => server.Responds).Select(static server => server.Name)];
        return new Problem(
            "server-silent",
            Severity.Degraded,
            $"Server {Phrases.List(present)} is cut off from gossip, so the others take it for failed.",
            "The leader responds to it, but its gossip reaches too few of the other servers.",
            "Check that server's gossip key and its retry_join, and open its port 8301 for TCP and UDP in both directions.")
        {
            Nodes = present,
            MayBeCutOff = true,
        };
    }

    /// <summary>The server that responded has no Raft configuration.</summary>
    private static Problem Unformed(ClusterOverview cluster, Observations seen)
    {
        if (seen.ServersWithCluster is { Count: > 0 } others)
        {
            return WaitsToBeAdded("Servers that have one", others);
        }

        if (seen.ServersBeforeClusterIds is { Count: > 0 } older)
        {
            return WaitsToBeAdded("Servers of an older release, which may have one", older);
        }

        return new Problem(
            "no-leader",
            Severity.Down,
            NoLeader,
            $"The cluster has not been formed yet. This server knows of {Phrases.Count(cluster.Servers.Count, "server")}.",
            "Start and join as many servers as bootstrap_expect says. If there are enough, check their certificates and port 8300.");
    }

    private static Problem WaitsToBeAdded(string label, IReadOnlyList<string> servers) => new(
        "no-leader",
        Severity.Down,
        NoLeader,
        $"This server is empty, and waits to be added to a cluster. {label}: {Phrases.List([.. servers])}.",
        $"Run \"consul status\" on {servers[0]}. Only a leader can add this server, and it must reach its port 8300.");

    private static Problem Leaderless(ClusterOverview cluster, int responding)
    {
        OverviewServer[] silent = [.. cluster.Servers.Where(static server => server is { IsVoter: true, Responds: false })];
        if (responding >= cluster.QuorumSize)
        {
            return OfHiddenLeader(cluster, [.. silent.Select(static server => server.Name)]) ?? new Problem(
                "no-leader",
                Severity.Down,
                NoLeader,
                "Enough voters respond, but they have not elected a leader.",
                "An election takes seconds, so run this again. If nothing changes, check the servers' logs, disks and port 8300.");
        }

        OverviewServer[] estranged = Array.FindAll(silent, server => cluster.OtherClusterOf(server) is not null);
        if (estranged.Length > 0)
        {
            string next = cluster.VoterCount - estranged.Length >= cluster.QuorumSize
                ? "If the other missing servers still have their data, start them, and they will elect a leader. "
                    + $"{ResetClients} {FinishRecovery}"
                : FinishRecovery;
            string split = "The quorum is lost. " + DescribeOtherCluster(estranged, cluster);
            return new Problem("no-leader", Severity.Down, NoLeader, split, next);
        }

        string error =
            Array.Find(silent, static server => server.Error.Length > 0) is { } first ? $" {first.Name}: {first.Error}" : string.Empty;
        string[] present = [.. cluster.Servers.Where(static server => server.Responds).Select(static server => server.Name)];
        if (present is [var self] && ErrorKinds.Of(error) == ErrorKind.NoServerCertificate)
        {
            string replace = ErrorAdvice.ReplaceServerCertificate(self, cluster.Kubernetes is not null);
            return new Problem("no-leader", Severity.Down, CutOff, $"Another server refuses the certificate of {self}.{error}", replace);
        }

        string cause =
            $"The quorum is lost: {Phrases.Number(cluster.QuorumSize)} of {Phrases.Count(cluster.VoterCount, "voter")} are needed. "
            + $"No response from {Phrases.List([.. silent.Select(static server => server.Name)])}.{error}";
        string[] alive = [.. silent.Where(cluster.IsAliveInGossip).Select(static server => server.Name)];
        if (alive.Length == 0)
        {
            // The command for a recovery needs a stopped server, which has no container to run it in.
            string recovery = cluster.Kubernetes is null ? RestartOrRecover : RestartOrAnnotate;
            if (cluster.Kubernetes is null && LostMember.Of(cluster.MemberOf(silent[0]), removal: string.Empty) is { } probed)
            {
                cause = $"{cause} {silent[0].Name}: {probed.Cause}";
                recovery = probed.Error switch
                {
                    ErrorKind.Refused => recovery,
                    ErrorKind.Timeout => $"{RepairNetwork} {recovery}",
                    _ => ResumeServers,
                };
            }

            var lost = new Problem("no-leader", Severity.Down, NoLeader, cause, recovery);
            return IsAlone(cluster.Members) ? lost with { NextStep = $"{AskElsewhere} {recovery}", MayBeCutOff = true } : lost;
        }

        // Gossip needs some seconds to notice a stop, but the port shows it at once.
        bool hasStopped = ErrorKinds.ShowsStop(error);

        // A recovery would give up the data of servers that still run.
        string start = alive.Length < silent.Length ? " Start the other missing servers." : string.Empty;
        return new Problem(
            "no-leader",
            Severity.Down,
            alive.Length == silent.Length && !hasStopped ? CutOff : NoLeader,
            cause,
            $"Gossip reports {Phrases.List(alive)} as alive, so run \"consul status\" there. {CheckSilentServer}{start}")
        {
            Error = alive.Length == silent.Length ? ErrorKinds.Of(error) : ErrorKind.Other,

            // If all others run, they may well have a leader, and only these servers are cut off.
            Nodes = alive.Length == silent.Length ? present : [],
        };
    }

    /// <summary>A follower whose data is current has a leader, which must be among the servers that do not respond here.</summary>
    private static Problem? OfHiddenLeader(ClusterOverview cluster, string[] silent)
    {
        OverviewServer? follower = cluster.Servers.Find(static server => server.Role == "follower" && server.Age <= _busyAgeMax);

        // Just after the leader has stopped, the data of all followers is still current.
        string[] cutOff = [.. cluster.Servers.Where(static server => server.Age > Observations.AgeMax).Select(static one => one.Name)];
        if (silent.Length == 0 || follower is null || cutOff.Length == 0)
        {
            return null;
        }

        return new Problem(
            "no-leader",
            Severity.Down,
            CutOff,
            $"{Phrases.List(cutOff)} gets no response from {Phrases.List(silent)}, while {follower.Name} hears a leader.",
            $"Repair the network between {Phrases.List(cutOff)} and {Phrases.List(silent)}: ports 8300 and 8301 must be open in both "
            + "directions.")
        {
            Nodes = cutOff,
        };
    }

    /// <summary>Client agents rarely fail together with the other servers.</summary>
    private static bool IsAlone(List<OverviewMember> members) =>
        members.Count(static member => member.IsAlive) == 1
        && members.Exists(static member => member is { IsServer: false, HasFailed: true });

    private static IEnumerable<Problem> ServerProblems(ClusterOverview cluster, Observations seen, string tolerance)
    {
        OverviewServer? leader = cluster.Servers.Find(static server => server.IsLeader);
        foreach (OverviewServer server in cluster.Servers)
        {
            if (!server.Responds)
            {
                yield return Silent(server, cluster, seen, tolerance) with { Nodes = [server.Name] };
            }
            else if (leader is not null && IsBehind(server))
            {
                yield return Behind(server, leader.Name) with { Nodes = [server.Name] };
            }
        }
    }

    private static Problem Behind(OverviewServer server, string leader)
    {
        string lag = server.Lag > 0 ? $"It lacks {Phrases.Count(server.Lag, "log entry", "log entries")}. " : string.Empty;
        string age = server.Age is { } old ? $"Its data is {Phrases.Duration(old)} old." : "It has not caught up since it started.";
        if (server is { IsJoining: true, IsVoter: false })
        {
            return new Problem(
                "server-joining",
                Severity.Notice,
                $"Server {server.Name} is joining, and has no vote yet.",
                lag + age,
                "Wait for it to catch up. It becomes a problem two minutes after its start.");
        }

        if (server is { Role: "candidate" })
        {
            return new Problem(
                "server-behind",
                Severity.Degraded,
                $"Server {server.Name} is behind the leader.",
                $"It receives no messages from the leader {leader}. {lag}{age}",
                $"{OpenInbound(server.Name)} {server.Name} must reach that port of {leader} too. If both are open, check whether the "
                + "network between the two loses packets.");
        }

        // Heartbeats are small, and have a connection of their own, so they may pass although entries do not.
        if (server.Lag > 0 && server.Age > Observations.AgeMax)
        {
            return new Problem(
                "server-behind",
                Severity.Degraded,
                $"Server {server.Name} is behind the leader.",
                $"It responds, but takes the leader's log entries late or not at all. {lag}{age}",
                $"{ErrorAdvice.CheckLargePackets(server.Address)} Run that on the leader. If large packets pass and the lag does not "
                + $"shrink, check that {leader} and {server.Name} reach each other's port 8300, and the follower's CPU and disk.");
        }

        return new Problem(
            "server-behind",
            Severity.Degraded,
            $"Server {server.Name} is behind the leader.",
            lag + age,
            "After a restart, wait for it to catch up. Otherwise check its CPU, its disk, and whether the network loses packets, or drops "
            + "large ones (MTU).");
    }

    private static string OpenInbound(string server) => $"Open port 8300 of {server} for TCP from the other servers.";

    /// <summary>Autopilot's threshold of 200 ms decides about promotions. A busy server misses it often, which must page nobody.</summary>
    private static bool IsBehind(OverviewServer server)
    {
        if (server.IsLeader || server.IsHealthy || server.HasBlockedDisk)
        {
            return false;
        }

        return server.Age is not { } age || age > Observations.AgeMax || (age > _busyAgeMax && server.Lag > LagMax);
    }

    private static bool IsStuck(OverviewServer server) => server.Age > Observations.AgeMax && IsBehind(server);

    /// <summary>Autopilot removes a failed server, so the number of voters is soon the only sign of the failure.</summary>
    private static IEnumerable<Problem> SizeProblems(ClusterOverview cluster, Observations seen)
    {
        if (!cluster.Servers.TrueForAll(static server => server.Responds))
        {
            yield break;
        }

        string? known = WhyVotersAreMissing(cluster);
        string cause = known ?? "A server has left, autopilot or a recovery has removed a failed one, or it was never started.";
        int voters = cluster.VoterCount;
        int expected = seen.ExpectedServers;

        // Servers keep announcing the old bootstrap_expect until they restart. min_quorum can state the new size at once.
        long least = seen.Autopilot.Value?.MinQuorum ?? 0;
        bool isIntended = least > 0 && least <= voters && voters % 2 == 1;

        // The missing servers may have joined already.
        int joined = cluster.Servers.Count(static server => server.IsVoter || server.Responds);
        string? wait = joined > voters && joined >= Math.Max(3, Math.Max(least, expected)) ? AwaitVotes : null;
        if (voters == 2)
        {
            yield return new Problem(
                "too-few-voters",
                Severity.Degraded,
                "There are only 2 voters, and both are needed for a quorum.",
                cause,
                wait ?? "Start a third server. It gets its vote after 10 seconds.");
        }
        else if (voters < least && least > expected)
        {
            yield return new Problem(
                "too-few-voters",
                (voters - 1) / 2 < (least - 1) / 2 ? Severity.Degraded : Severity.Notice,
                $"The datacenter has {Phrases.Count(voters, "voter")}, but min_quorum is {Phrases.Number(least)}.",
                cause,
                wait ?? $"Add servers until there are {Phrases.Number(least)}. If fewer are intended, "
                + "run \"consul operator autopilot set-config -min-quorum=NUMBER\".");
        }
        else if (voters < expected)
        {
            bool toleratesFewer = (voters - 1) / 2 < (expected - 1) / 2;
            yield return new Problem(
                "too-few-voters",
                toleratesFewer && !isIntended ? Severity.Degraded : Severity.Notice,
                $"The datacenter has {Phrases.Count(voters, "voter")}, but bootstrap_expect is {Phrases.Number(expected)}.",
                cause,
                wait ?? $"Add servers until there are {Phrases.Number(expected)}. If fewer are intended, lower bootstrap_expect and "
                + "restart, or run \"consul operator autopilot set-config -min-quorum=NUMBER\".");
        }
        else if (voters % 2 == 0)
        {
            yield return new Problem(
                "even-voters",
                Severity.Notice,
                $"There are {Phrases.Number(voters)} voters, which tolerate no more failures than {Phrases.Number(voters - 1)}.",
                known ?? "A server has been added or removed.",
                "Start or replace a server, or remove one.");
        }
    }

    /// <summary>Gossip remembers for a day the servers that have left, also those that autopilot has removed.</summary>
    private static string? WhyVotersAreMissing(ClusterOverview cluster)
    {
        string[] gone =
        [
            .. cluster.Members
                .Where(static member => member is { IsServer: true, IsAlive: false })
                .Select(static member => member.Name)
                .Except(cluster.Servers.Select(static server => server.Name), StringComparer.Ordinal),
        ];
        string[] waiting = [.. cluster.Servers.Where(static server => !server.IsVoter).Select(static server => server.Name)];
        List<string> facts = [];
        if (gone.Length > 0)
        {
            facts.Add($"{Phrases.List(gone)} left, or failed and {(gone.Length == 1 ? "was" : "were")} removed.");
        }

        if (waiting.Length > 0)
        {
            facts.Add($"{Phrases.List(waiting)} {(waiting.Length == 1 ? "has" : "have")} no vote yet.");
        }

        return facts.Count > 0 ? string.Join(' ', facts) : null;
    }

    private static string DescribeOtherCluster(OverviewServer[] servers, ClusterOverview cluster)
    {
        string names = Phrases.List([.. servers.Select(server => $"{server.Name} ({cluster.OtherClusterOf(server)})")]);
        return $"Another cluster ID is in use on {names}. Usually, a recovery was run on only some of the servers, "
            + "or a server without data has founded a cluster, because it had no join address or had \"bootstrap\" set.";
    }

    private static Problem Silent(OverviewServer server, ClusterOverview cluster, Observations seen, string tolerance)
    {
        if (cluster.OtherClusterOf(server) is not null)
        {
            return new Problem(
                Finding.ServerOfAnotherCluster,
                Severity.Degraded,
                $"Server {server.Name} belongs to another cluster. The datacenter {tolerance}.",
                DescribeOtherCluster([server], cluster),
                RejoinEmpty);
        }

        string symptom = $"Server {server.Name} does not respond. The datacenter {tolerance}.";
        if (cluster.IsAliveInGossip(server))
        {
            string error = server.Error.Length > 0 ? server.Error : "no response";
            string next = ErrorKinds.Of(error) switch
            {
                ErrorKind.Certificate or ErrorKind.ExpiredCertificate =>
                    ErrorAdvice.ReplaceServerCertificate(server.Name, cluster.Kubernetes is not null),
                ErrorKind.Timeout => "Gossip takes some seconds to notice that a server has stopped. If this lasts, only gossip reaches "
                    + $"it. {OpenInbound(server.Name)} If it is open, run \"consul status\" on {server.Name}, and check its load.",
                _ => $"Run \"consul status\" on {server.Name}. {CheckSilentServer}",
            };
            return new Problem(
                "server-silent",
                Severity.Degraded,
                symptom,
                $"Gossip reports it as alive, but a call to {server.Address} failed: {error}",
                next)
            {
                Error = ErrorKinds.Of(error),
            };
        }

        if (cluster.Kubernetes is not null)
        {
            string step = $"{AwaitPod} If it runs on a machine outside Kubernetes, start it there.";
            return new Problem("server-silent", Severity.Degraded, symptom, "Its pod does not run, or its node is unreachable.", step);
        }

        if (ClientInPlaceOf(server, cluster) is { } client)
        {
            return new Problem(
                "server-silent",
                Severity.Degraded,
                symptom,
                $"Its address {server.Address} is now that of {client.Name}, which runs as a client agent.",
                $"If {client.Name} is meant to be that server, set \"server = true\" in its configuration, and restart it. "
                + $"Otherwise {RemovalAdvice.ForServer(server, seen)} and add a new server.");
        }

        string removal = $"{RemovalAdvice.ForServer(server, seen)} and add a new server";
        if (LostMember.Of(cluster.MemberOf(server), removal) is { } lost)
        {
            return new Problem("server-silent", Severity.Degraded, symptom, lost.Cause, lost.NextStep) { Error = lost.Error };
        }

        return new Problem(
            "server-silent",
            Severity.Degraded,
            symptom,
            "Its process has stopped or hangs, or its machine is unreachable.",
            "Start it again. If it has stopped by itself, the end of its log says why. If it runs, check its network. "
            + $"If it is lost for good, {removal}.");
    }

    /// <returns>Null unless the only member at the server's IP address is a live client agent.</returns>
    private static OverviewMember? ClientInPlaceOf(OverviewServer server, ClusterOverview cluster)
    {
        string host = server.Address[..(server.Address.LastIndexOf(':') + 1)];
        List<OverviewMember> there = cluster.Members.FindAll(member => member.Address.StartsWith(host, StringComparison.Ordinal));
        return host.Length > 0 && there is [{ IsServer: false, IsAlive: true } client] ? client : null;
    }
}
