namespace K8sConsul.Operator.Planning;

/// <summary>Keeps drains from stopping a server although all pods may be ready: a new one is ready before it votes. Pure.</summary>
/// <param name="Exempt">The pods that the quorum does not count on. To drain their nodes is harmless, and may be the remedy.</param>
public sealed record DrainHold(IReadOnlyList<string> Exempt)
{
    /// <returns>Null: it is enough to count the ready pods.</returns>
    public static DrainHold? Of(ServerSet servers, Step step)
    {
        if (servers.Observed is not { IsBootstrapped: true, Replicas: >= 3 } observed)
        {
            return null;
        }

        // An election hides the voters for a moment. If the leader stays out of sight, drains must become possible again.
        if (observed.Consensus is not { } consensus)
        {
            return observed.LeaderlessFor < ServerPlan.LeaderlessLimit ? new DrainHold([]) : null;
        }

        if (consensus.FailureTolerance > 0 && step is not ReplaceServer)
        {
            return null;
        }

        // A voter that merely lags is unhealthy too. The quorum needs it if the healthy ones are too few.
        int healthy = servers.All.Count(static server => server.Peer is { IsVoter: true, IsHealthy: true });
        bool needsSickVoters = healthy < ServerPlan.Majority(servers.Voters);
        IEnumerable<Server> needless = servers.All.Where(static server => server.Pod is not null)
            .Where(server => server.Peer is not { IsVoter: true } voter || (!voter.IsHealthy && !needsSickVoters));
        return new DrainHold([.. needless.Select(static server => server.Name)]);
    }
}
