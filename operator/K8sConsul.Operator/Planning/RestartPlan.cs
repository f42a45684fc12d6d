namespace K8sConsul.Operator.Planning;

/// <summary>The part of <see cref="ServerPlan"/> that gives servers a new pod, and with it the present template. Pure.</summary>
public static class RestartPlan
{
    /// <summary>The servers that need a new pod, for a new template or for a new volume.</summary>
    public static Server[] Due(Wanted wanted, ServerSet servers) =>
    [
        .. servers.All.Where(server => server.Pod is { IsLost: false } pod
            && (server.LosesDataOnStop || (pod.IsOutdated && pod.Number >= wanted.UpdatePartition))),
    ];

    public static string Describe(Server[] due) =>
        due.Length == 1 ? "1 server is still to be restarted" : $"{due.Length} servers are still to be restarted";

    /// <summary>Restarts a server that is down and that a new pod may repair. That may bring a leader back, so it needs none.</summary>
    public static Step? Repair(Wanted wanted, ServerSet servers)
    {
        if (Revert(servers) is { } revert)
        {
            return revert;
        }

        foreach (Server server in servers.All.Where(static server => server.IsDown))
        {
            // Without a rollout, any new pod gets the present template anyway.
            bool keepsTemplate = servers.Observed.Rollout is not null
                && (server.Number < wanted.UpdatePartition || ReturnsBeforeItsTurn(servers.Observed, server));
            if (keepsTemplate && !server.LosesDataOnStop)
            {
                continue;
            }

            string? fault = server switch
            {
                { Pod.IsOutdated: true } => "does not work and is not up to date",
                { LosesDataOnStop: true } => "does not work",

                // Older Kubernetes versions create a claim only together with its pod.
                { Pod.IsUnscheduled: true, Volume: null } => "has no PersistentVolumeClaim",
                _ => null,
            };
            if (fault is not null && StopRule.Objection(servers, server, StopKind.Restart) is null
                && Canary.Objection(wanted, servers, server) is null)
            {
                return NewPodFor(server, fault);
            }
        }

        return null;
    }

    /// <summary>The rolling restart. Servers at risk go first, then the followers from the highest number down, then the leader.</summary>
    /// <returns>Null: no server is due, and none has stopped the rollout.</returns>
    public static Step? Next(Wanted wanted, ServerSet servers)
    {
        Server[] due = Due(wanted, servers);
        Server? next = due.MaxBy(
            server => (Canary.HasUnfinishedChange(servers, server), server.LosesDataOnStop, !server.IsLeader, server.Number));
        if (next is null)
        {
            return Canary.FailureOfOnly(servers);
        }

        Wait? unproven = Canary.Objection(wanted, servers, next);
        if (unproven is not RolloutFailure && StopRule.Objection(servers, next, StopKind.Restart) is { } objection)
        {
            return new Wait(Operations.Restart, $"{objection}; {Describe(due)}");
        }

        if (unproven is not null)
        {
            return unproven;
        }

        if (!next.IsLeader)
        {
            return NewPodFor(next, "is not up to date");
        }

        if (servers.Voters > 1)
        {
            string turn = due.Length == 1 ? "last" : "next";
            return servers.TransferLeadership(Operations.Restart, $"{next.Name} leads and is the {turn} to be restarted");
        }

        return servers.Observed.AreAgentsRolling
            ? new Wait(Operations.Restart, $"{next.Name} is the only server, and restarts after the agents")
            : NewPodFor(next, "is not up to date, and there is no other server");
    }

    /// <summary>An only server restarts after the agents, also if a drain has just stopped it.</summary>
    private static bool ReturnsBeforeItsTurn(Observed observed, Server server) =>
        observed is { Replicas: 1, AreAgentsRolling: true } && server is { State: ServerState.Starting, Pod.HasCrashed: false };

    private static Step? Revert(ServerSet servers)
    {
        Server? server = ServerRollout.ToRevert(servers).FirstOrDefault(it => StopRule.Objection(servers, it, StopKind.Restart) is null);
        return server switch
        {
            null => null,
            { IsLeader: true } when servers.Voters > 1 =>
                servers.TransferLeadership(Operations.Restart, $"{server.Name} leads and is to return to the last proven template"),
            { LosesDataOnStop: true } => ReplaceServer.Of(server),
            _ => new RevertServer(server.Name, server.Pod!.Uid),
        };
    }

    private static Step NewPodFor(Server server, string fault) => server.LosesDataOnStop
        ? ReplaceServer.Of(server)
        : new RestartServer(server.Name, server.Pod!.Uid, $"{server.Name} {fault}");
}
