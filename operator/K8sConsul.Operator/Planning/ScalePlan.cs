namespace K8sConsul.Operator.Planning;

/// <summary>The part of <see cref="ServerPlan"/> that adds and removes servers, one at a time. It needs a leader. Pure.</summary>
public static class ScalePlan
{
    /// <param name="replicas">Those of the StatefulSet.</param>
    /// <returns>Null: the StatefulSet has the wanted number.</returns>
    public static Step? Next(Wanted wanted, ServerSet servers, int replicas)
    {
        if (replicas < wanted.Replicas)
        {
            return AddOne(wanted, servers, replicas);
        }

        return replicas > wanted.Replicas ? RemoveLast(servers, replicas) : null;
    }

    private static Step AddOne(Wanted wanted, ServerSet servers, int replicas)
    {
        if (ObstacleToAdding(servers, replicas) is { } obstacle)
        {
            return new Wait(Operations.ScaleUp, obstacle);
        }

        if (Canary.ObjectionToNew(wanted, servers) is { } unproven)
        {
            return unproven with { Operation = Operations.ScaleUp };
        }

        return new AddServer(replicas + 1, $"server {replicas + 1} is added");
    }

    /// <summary>Each server has to become a voter before the next one comes, or an outage would find most of them without data.</summary>
    private static string? ObstacleToAdding(ServerSet servers, int replicas)
    {
        if (servers.InTransit() is { } moving)
        {
            return moving;
        }

        if (servers.All.FirstOrDefault(static server => server is { Pod.IsLost: false, IsVoter: false }) is { } joining)
        {
            return $"{joining.Name} is not a voter yet";
        }

        if (servers.Observed.NextServerLacks is { } missing)
        {
            return $"server {replicas + 1} needs {missing}";
        }

        int healthy = servers.All.Count(static server => server.Peer is { IsVoter: true, IsHealthy: true });
        return healthy + 1 >= ServerPlan.Majority(servers.Voters + 1) ? null : "too few servers are healthy to add another";
    }

    /// <summary>Removes the Raft peer first, and then the pod. In the other order, the quorum would count a server that is gone.</summary>
    private static Step RemoveLast(ServerSet servers, int replicas)
    {
        int number = replicas - 1;
        Server last = servers.All.First(server => server.Number == number);
        if (last is { Pod: null, Peer: null } && servers.Except(last).All(server => server.Number < number && server.IsUp))
        {
            // Undoes a scale-up whose pod was never admitted, by a quota for example.
            return new RemoveServer("", null, number, $"server {replicas} never started");
        }

        // A server that outlived its removal was added again, and autopilot keeps it for the sake of the former number of servers.
        IEnumerable<Server> surplus = servers.All.Where(server => server.Number > number && server.Number < int.MaxValue);
        if (surplus.FirstOrDefault(static server => server is { Pod: null, Peer.IsHealthy: false }) is { } dead)
        {
            return new RemoveServer(dead.Name, dead.Peer!.Id, replicas, $"{dead.Name} has stopped, but is still a peer");
        }

        if (StopRule.Objection(servers, last, StopKind.Remove) is { } objection)
        {
            return StopRule.AllowsRestarts(servers) ? new WaitForNode(objection) : new Wait(Operations.ScaleDown, objection);
        }

        return last.Peer switch
        {
            null => new RemoveServer(last.Name, null, number, $"server {replicas} is in no consensus any more"),
            { IsLeader: true } => servers.TransferLeadership(Operations.ScaleDown, $"{last.Name} leads and is to go"),
            { Id: var id } => new RemoveServer(last.Name, id, number, $"{last.Name} is no longer wanted"),
        };
    }
}
