using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Outcomes;
using K8sConsul.Server.Overview;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether all agents are alive, and may register themselves.</summary>
internal static class AgentCheck
{
    public static PartStatus Run(Observations seen)
    {
        Observed<List<OverviewMember>> observed = seen.Members();
        List<OverviewMember> members = observed.HasValue ? [.. observed.Value, .. FailedOutsideGossip(seen, observed.Value)] : [];
        int failed = members.Count(static member => member.HasFailed);
        string summary = members.Count == 0
            ? string.Empty
            : $"{Phrases.Number(members.Count(static member => member.IsAlive))} alive, {Phrases.Number(failed)} failed";
        Gap? gap = observed.Gap ?? DenialGap(seen, members) ?? seen.LeaderFindings.Gap;
        gap ??= seen.CriticalChecks.HasValue ? null : seen.CriticalChecks.Gap;
        Problem[] mixedSettings = [.. AuditProblems.Of(seen), .. DefaultPolicyProblems.Of(seen)];
        return new PartStatus(summary, [.. Failures(seen, members), .. Denials(seen, members), .. mixedSettings], gap);
    }

    /// <summary>Gossip forgets a failed member when the servers restart, but the catalog does not.</summary>
    private static IEnumerable<OverviewMember> FailedOutsideGossip(Observations seen, List<OverviewMember> members) =>
        (seen.CriticalChecks.Value ?? [])
            .Where(static check => check.CheckID == CheckRecord.SerfHealthId)
            .Select(static check => check.Node)
            .Except(members.Select(static member => member.Name), StringComparer.OrdinalIgnoreCase)
            .Select(static name => new OverviewMember(name, Status: "failed"));

    private static IEnumerable<Problem> Failures(Observations seen, List<OverviewMember> members)
    {
        if (seen.Agent.Value is { NodeIdError.Length: > 0 } agent)
        {
            yield return new Problem(
                "node-id-taken",
                Severity.Degraded,
                $"The agent {agent.Name} is refused as a member, and registers no services.",
                agent.NodeIdError,
                ErrorAdvice.ResetCopy)
            {
                Nodes = [agent.Name],
            };
        }

        // The check of the quorum reports the servers.
        OverviewMember[] others =
            [.. members.Where(member => seen.Cluster.Value?.Servers.Exists(server => server.Name == member.Name) != true)];
        if (Array.FindAll(others, static member => member.HasFailed) is { Length: > 0 } failed)
        {
            IEnumerable<Problem> problems = HasLostGossip(members, seen)
                ? [LostGossip(failed, seen)]
                : ByProbe(failed).Select(same => Failed([.. same], seen));
            foreach (Problem problem in problems)
            {
                yield return problem;
            }
        }

        string[] suspects =
            [.. others.Where(static member => member is { IsAlive: true, IsSuspect: true }).Select(static member => member.Name)];
        if (suspects.Length > 0)
        {
            yield return new Problem(
                "agent-suspect",
                Severity.Notice,
                $"{Phrases.Count(suspects.Length, "agent is", "agents are")} suspected to have failed: {Phrases.List(suspects)}.",
                "The agent has missed a gossip probe. It counts as failed unless it responds within seconds.",
                "Run this again in a minute. If it keeps happening, check the machine's load, and port 8301 for TCP and UDP.")
            {
                Nodes = suspects,
            };
        }
    }

    /// <summary>Only some members are probed. The others are listed with the first of those.</summary>
    private static IEnumerable<IGrouping<string?, OverviewMember>> ByProbe(OverviewMember[] failed)
    {
        OverviewMember[] probedFirst = [.. failed.OrderBy(static member => member.Probe is null)];
        return probedFirst.GroupBy(member => member.Probe ?? probedFirst[0].Probe, StringComparer.Ordinal);
    }

    /// <summary>A leader needs most servers. If there is one, and the agent takes most servers for failed, its own view is wrong.</summary>
    private static bool HasLostGossip(List<OverviewMember> members, Observations seen) =>
        !seen.Cluster.HasValue
        && seen.Leader.Value is { Length: > 0 }
        && members.Count(static member => member is { IsServer: true, HasFailed: true })
            > members.Count(static member => member is { IsServer: true, IsAlive: true });

    private static Problem LostGossip(OverviewMember[] failed, Observations seen) => new(
        "agent-failed",
        Severity.Degraded,
        "The agent that was asked is cut off from gossip, so its services count as critical.",
        $"The servers have a leader, but this agent gets no gossip from {Phrases.List([.. failed.Select(static member => member.Name)])}.",
        "Open the gossip port of this agent's machine, 8301 by default, for TCP and UDP in both directions. "
        + "If it is open, check the agent's advertise_addr and its gossip key.")
    {
        Nodes = [seen.Agent.Value?.Name ?? string.Empty],
    };

    private static Problem Failed(OverviewMember[] members, Observations seen)
    {
        string[] names = Array.ConvertAll(members, static member => member.Name);
        string address = members[0].Address.Length > 0 ? $"the address {members[0].Address}" : "the address that it advertises";
        var problem = new Problem(
            "agent-failed",
            Severity.Degraded,
            $"{Phrases.Count(names.Length, "agent has", "agents have")} failed: {Phrases.List(names)}.",
            "The agent has stopped, or its machine is unreachable. Its services count as critical.",
            $"Start the agent again. If its machine is gone for good, {RemovalAdvice.ForAgent(names[0], seen)}. "
            + $"If {names[0]} runs, the others cannot reach {address}, so check its advertise_addr and the firewalls.")
        {
            Nodes = names,
            IsOfServers = Array.TrueForAll(members, static member => member.IsServer),
        };
        if (names is [var only] && only == seen.Agent.Value?.Name)
        {
            return problem with
            {
                Cause = $"It runs, but the other agents cannot reach {address}. Its services count as critical.",
                NextStep = "If that address is wrong, correct advertise_addr or bind_addr, and restart the agent. "
                    + "Otherwise open its gossip port, 8301 by default, for TCP and UDP.",
            };
        }

        if (LostMember.Of(members[0], RemovalAdvice.ForAgent(names[0], seen)) is not { } lost)
        {
            return problem;
        }

        string cause = names.Length == 1 ? lost.Cause : $"{names[0]}: {lost.Cause}";
        return problem with { Cause = cause, NextStep = lost.NextStep, Error = lost.Error };
    }

    private static IEnumerable<Problem> Denials(Observations seen, List<OverviewMember> members)
    {
        if (!seen.MayHaveAcls)
        {
            yield break;
        }

        HashSet<string> bare = (seen.BareNodes.Value ?? []).Select(static node => node.Node).ToHashSet(StringComparer.Ordinal);
        OverviewMember[] unregistered = [.. members.Where(member => member.IsAlive && bare.Contains(member.Name))];
        if (unregistered.Length > 0)
        {
            yield return Unregistered(unregistered, seen);
        }

        bool isReported = seen.Findings().Any(static found => found.Degrades && found.Name == JobKinds.Sync.Name);
        if (seen.Agent.Value is { IsSyncDenied: true } agent && !bare.Contains(agent.Name) && !isReported)
        {
            yield return new Problem(
                "sync-denied",
                Severity.Degraded,
                $"ACLs deny catalog updates of the agent {agent.Name}.",
                "Its agent token, or the token of one of its services, is missing, has expired or lacks a permission.",
                "Search its log for \"blocked by ACLs\". Register a service again with a valid token. For the node: "
                + ErrorAdvice.SetAgentToken)
            {
                Nodes = [agent.Name],
                Error = ErrorKind.Denied,
            };
        }
    }

    /// <summary>The catalog shows that an agent has not written its node, but not why. Only the agent itself knows that.</summary>
    private static Problem Unregistered(OverviewMember[] members, Observations seen)
    {
        const string Kind = "agent-unregistered";
        string[] names = Array.ConvertAll(members, static member => member.Name);
        string symptom = $"{Phrases.Count(names.Length, "agent has", "agents have")} not registered in the catalog: {Phrases.List(names)}.";
        if (seen.Agent.Value is { IsSyncDenied: true } agent && names.Contains(agent.Name, StringComparer.Ordinal))
        {
            string cause = $"The agent token of {agent.Name} is missing or lacks node:write.";
            return new Problem(Kind, Severity.Degraded, symptom, cause, ErrorAdvice.SetAgentToken)
            {
                Nodes = names,
                Error = ErrorKind.Denied,
            };
        }

        // Each new agent is unregistered for a moment. If that lasts, its report or its silence is a problem of its own.
        return new Problem(
            Kind,
            AreWatched(members, seen) ? Severity.Notice : Severity.Degraded,
            symptom,
            "The agent is in the gossip pool, but has not written its node. It has just started, cannot connect to the servers, "
            + "or has no token with node:write.",
            $"Run \"consul status\" on {names[0]} to see which it is.")
        {
            Nodes = names,
        };
    }

    private static bool AreWatched(OverviewMember[] members, Observations seen) =>
        seen.LeaderFindings.HasValue && Array.TrueForAll(members, static member => member.SendsReports());

    private static Gap? DenialGap(Observations seen, List<OverviewMember> members)
    {
        if (!seen.MayHaveAcls)
        {
            return null;
        }

        // The anonymous token is not told that a list was filtered, but the agent's list of members then lacks names. It also lacks an
        // agent that has just joined, so this guess is used only where reports do not show the denials anyway.
        OverviewMember[] alive = [.. members.Where(static member => member.IsAlive)];
        bool isFiltered = !AreWatched(alive, seen)
            && seen.AgentMembers.Value is { } visible
            && alive.ExceptBy(visible.Select(static member => member.Name), static member => member.Name, StringComparer.Ordinal).Any();
        return seen.BareNodes.Gap ?? (isFiltered ? Gap.Denied("node:read for some nodes") : seen.Agent.Gap);
    }
}
