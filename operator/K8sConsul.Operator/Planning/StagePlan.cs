namespace K8sConsul.Operator.Planning;

/// <summary>A server or an agent, and the stage that it was started with.</summary>
/// <param name="IsAway">Not ready for so long that nobody waits for it: it gets the present stage when it comes back.</param>
public sealed record StageMember<TStage>(TStage Stage, bool IsReady, bool IsAway)
{
    public bool IsLeader { get; init; }
}

/// <summary>Moves a cluster through the stages of TLS or gossip encryption. No two members are ever more than one stage apart.</summary>
public static class StagePlan
{
    /// <param name="present">The stage that pods get at the moment.</param>
    /// <param name="isAtRest">All servers are present, and no other change of them is in progress.</param>
    /// <returns>The stage that pods get from now on.</returns>
    public static TStage Next<TStage>(TStage wanted, TStage present, bool isAtRest, IEnumerable<StageMember<TStage>> members)
        where TStage : struct, Enum
    {
        TStage[] stages = Enum.GetValues<TStage>();
        int position = Array.IndexOf(stages, present);
        TStage next = stages[position + Math.Sign(Array.IndexOf(stages, wanted) - position)];
        StageMember<TStage>[] active = [.. members.Where(member => !member.IsAway)];

        // A new cluster skips the stages, but its servers may elect a leader just before they would have been restarted.
        int ofLeader = Array.Find(active, member => member.IsLeader) is { } leader ? Array.IndexOf(stages, leader.Stage) : position;
        if (Math.Abs(position - ofLeader) > 1)
        {
            return stages[ofLeader + Math.Sign(position - ofLeader)];
        }

        bool isComplete = isAtRest && active.All(member => member.IsReady && member.Stage.Equals(present));

        // An unfinished rollout may be stuck. Going back to where it came from does not wait for it.
        bool isRollback = active.Any(member => member.Stage.Equals(next))
            && active.All(member => member.Stage.Equals(next) || member.Stage.Equals(present));
        return isComplete || isRollback ? next : present;
    }
}
