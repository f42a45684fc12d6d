namespace K8sConsul.Operator.Planning;

/// <summary>Decides which template the servers' StatefulSet has, so that only a chosen server gets an unproven one. Pure.</summary>
/// <remarks>
/// The StatefulSet has the changed template from the choice of a server until that server's next pod exists, and otherwise the proven
/// one. A server that is deleted within that time gets the change too, and <see cref="RestartPlan"/> takes it back.
/// </remarks>
public static class ServerRollout
{
    /// <summary>On the ConsulCluster, with any value: tries a change again that was given up.</summary>
    public const string RetryAnnotation = "k8sconsul.io/retry-rollout";

    /// <summary>Kubernetes replaces a pod within seconds, also where a quota first has to count the end of the old one.</summary>
    public static readonly TimeSpan MissingLimit = TimeSpan.FromSeconds(60);

    /// <summary>An only server that has crashed with a change proves it nevertheless by working for this long.</summary>
    private static readonly TimeSpan _recoveredAfter = TimeSpan.FromHours(1);

    /// <param name="step">Null: no step is carried out.</param>
    /// <returns>Null: there is no change, or it is proven and has reached all servers.</returns>
    public static Rollout? Next(Wanted wanted, ServerSet servers, Step? step)
    {
        // A server that returned without the recovery would bring back the data that the user has given up.
        if (servers.Observed is not { Rollout: { } rollout, IsRecovering: false } || step is RecoverQuorum)
        {
            return null;
        }

        bool hasProof = Canary.Crashed(servers).Length == 0 && (rollout.IsProven || Canary.HasProof(wanted, servers));
        if (IsComplete(servers) || rollout is { Reach: Reach.All, IsProven: false })
        {
            // An only server has a change before it is proven. The record then keeps further servers from being added.
            bool hasRecovered = servers.All.Any(static server => server.Pod?.ReadyFor >= _recoveredAfter);
            bool awaitsProof = servers.Observed.Replicas == 1 && !hasProof && !hasRecovered;
            return awaitsProof ? rollout with { Reach = Reach.All, IsProven = false, Failure = null, Turn = null } : null;
        }

        string? failure = wanted.RetriesRollout ? null : rollout.Failure ?? LackOfPod(servers, rollout.Turn);
        bool isProven = failure is null && hasProof;
        bool keepsSome = servers.All.Any(server => server.Number < wanted.UpdatePartition && server.Pod is not { IsOutdated: false });
        Turn? turn = failure is null ? TurnOf(step, servers, rollout) ?? OpenTurn(servers, rollout) : null;
        if (failure is null && turn is null && (isProven || Canary.Of(servers).Length == 0))
        {
            turn = TurnOfMissing(wanted, servers);
        }

        IEnumerable<int> chosen = Canary.Of(servers).Select(static server => server.Number)
            .Where(number => rollout.Reach == Reach.All || rollout.Chosen.Contains(number));
        return rollout with
        {
            Reach = (isProven && !keepsSome, turn) switch
            {
                (true, _) => Reach.All,
                (false, not null) => Reach.One,
                (false, null) => Reach.None,
            },
            Failure = failure,
            IsProven = isProven,
            Chosen = [.. chosen.Union(turn is null ? [] : [turn.Server]).Order()],
            Turn = turn,
        };
    }

    /// <summary>Whether the servers' present template can be the one to fall back to during the next change.</summary>
    /// <param name="next">The result of <see cref="Next"/>.</param>
    public static bool IsEstablished(Wanted wanted, ServerSet servers, Rollout? next)
    {
        if (next is not null)
        {
            // The stages of a change do not wait for the proof of an only server. Further servers must not start with its template.
            bool isTrusted = next.IsProven || wanted.Replicas == 1;
            return next.Reach == Reach.All && isTrusted && Canary.Crashed(servers).Length == 0;
        }

        // Kubernetes creates no pod with it, so no server could return to it.
        if (servers.Observed.Pods.Count == 0 && servers.Observed.MissingFor >= MissingLimit)
        {
            return false;
        }

        return Canary.HasProof(wanted, servers) || !servers.All.Any(static server => server.Pod is { IsOutdated: true, IsLost: false });
    }

    /// <summary>The servers that have the change and must return to the proven template.</summary>
    /// <remarks>Of those that have crashed, the first stays. Its pod shows why the rollout has stopped.</remarks>
    public static IEnumerable<Server> ToRevert(ServerSet servers)
    {
        if (servers.Observed.Rollout is not { Reach: Reach.None } rollout)
        {
            return [];
        }

        Server[] unchosen = Array.FindAll(Canary.Of(servers), server => !rollout.Chosen.Contains(server.Number));
        return unchosen.Concat(Canary.Crashed(servers).Except(unchosen).Skip(1));
    }

    private static bool IsComplete(ServerSet servers)
    {
        Server[] present = [.. servers.All.Where(server => server.Number < servers.Observed.Replicas && server.State != ServerState.Lost)];
        return present.Length > 0 && Array.TrueForAll(present, static server => server.Pod is { IsOutdated: false, IsReady: true });
    }

    /// <summary>The server then returns with the proven template. Without this record, it would be chosen again and again.</summary>
    private static string? LackOfPod(ServerSet servers, Turn? turn)
    {
        bool isOverdue = servers.Observed.Now - turn?.Since >= MissingLimit && servers.Observed.MissingFor >= MissingLimit;
        return isOverdue && servers.All.Any(server => server.Number == turn!.Server && server.State == ServerState.Missing)
            ? "Kubernetes has created no pod with it, and the Events of the StatefulSet say why"
            : null;
    }

    private static Turn? TurnOf(Step? step, ServerSet servers, Rollout rollout)
    {
        if (step is not RestartServer restart)
        {
            return null;
        }

        return rollout.Turn?.PodUid == restart.Uid
            ? rollout.Turn
            : new Turn(ServerSet.NumberOf(restart.Name), restart.Uid, servers.Observed.Now);
    }

    private static Turn? OpenTurn(ServerSet servers, Rollout rollout)
    {
        Server? server = servers.All.FirstOrDefault(candidate => candidate.Number == rollout.Turn?.Server);
        bool isBetweenPods = server is { State: ServerState.Missing }
            || (server is { State: ServerState.Stopping, Pod: { } pod } && pod.Uid == rollout.Turn!.PodUid);
        return isBetweenPods ? rollout.Turn : null;
    }

    /// <summary>The change may be what a policy or a quota demands before it admits another pod.</summary>
    private static Turn? TurnOfMissing(Wanted wanted, ServerSet servers)
    {
        Observed observed = servers.Observed;
        Server? missing = servers.All.FirstOrDefault(it => it.State == ServerState.Missing && it.Number >= wanted.UpdatePartition);
        return missing is null || observed.MissingFor < MissingLimit / 2 ? null : new Turn(missing.Number, PodUid: null, observed.Now);
    }
}
