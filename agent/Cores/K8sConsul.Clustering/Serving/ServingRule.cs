using System.Diagnostics;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Serving;

/// <summary>What a server does with a request. After each kind of wait, it asks <see cref="ServingRule"/> again.</summary>
public enum Verdict
{
    /// <summary>Run the operation on the local state.</summary>
    Serve,

    /// <summary>Wait until <see cref="ServerCondition.Committed"/> is applied. That confirms the state.</summary>
    AwaitApplied,

    /// <summary>Get a read index from Raft, and wait until it is applied. That confirms the state.</summary>
    AwaitReadIndex,

    /// <summary>Wait until the server's condition changes, for at most <c>rpc_hold_timeout</c>.</summary>
    AwaitChange,

    /// <summary>Send the request to the leader.</summary>
    Forward,

    /// <summary>Another server must handle the request, and the caller has to find it.</summary>
    Refuse,
}

/// <summary>The one rule that says whether a server may answer.</summary>
public static class ServingRule
{
    /// <param name="confirmedIn">The term in which a wait that confirms the state began, if one has succeeded for this request.</param>
    public static Verdict Decide(in ServerCondition server, Demand demand, Term? confirmedIn)
    {
        if (!MayUseState(server.Fault, demand))
        {
            return Elsewhere(server, demand);
        }

        return demand.Need switch
        {
            Need.Nothing or Need.AnyServer or Need.Inspection => Verdict.Serve,
            Need.StaleSnapshot or Need.StaleRead or Need.StaleWatch => DecideStaleRead(server, demand),
            Need.DefaultRead or Need.ConsistentRead => DecideCurrentRead(server, demand, isConfirmed: confirmedIn is not null),
            Need.Leader or Need.LeaderRepair => server.IsLeader ? DecideAtLeader(server, confirmedIn) : Elsewhere(server, demand),
            Need.LeaderReport or Need.LeaderTransfer => server.IsLeader ? Verdict.Serve : Elsewhere(server, demand),
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>
    /// The part of the rule that depends on no wait. It also says whether a read that was admitted may still respond, and whether a
    /// subscription or a cached response may go on.
    /// </summary>
    public static bool MayUseState(StateFault fault, Demand demand) => fault switch
    {
        StateFault.None => true,
        StateFault.Behind =>
            !demand.ChecksToken
            && demand.Need is (Need.Nothing or Need.AnyServer or Need.Inspection or Need.StaleSnapshot or Need.StaleRead),
        StateFault.Quarantined => demand.Need switch
        {
            Need.Nothing => !demand.ChecksToken,

            // These must work without another leader, so their tokens are checked against the server's own state.
            Need.Inspection or Need.StaleSnapshot or Need.LeaderRepair or Need.LeaderTransfer => true,
            _ => false,
        },
        StateFault.Unloaded => demand is { Need: Need.Nothing, ChecksToken: false },
        _ => throw new UnreachableException(),
    };

    private static Verdict DecideStaleRead(in ServerCondition server, Demand demand)
    {
        if (server.Origin != StateOrigin.NotLoaded)
        {
            return Verdict.Serve;
        }

        return server.Fault == StateFault.Behind ? Elsewhere(server, demand) : Verdict.AwaitChange;
    }

    /// <summary>A follower serves these reads too, with a read index from its leader. Without one, Raft gives the cause.</summary>
    private static Verdict DecideCurrentRead(in ServerCondition server, Demand demand, bool isConfirmed)
    {
        if (isConfirmed)
        {
            return Verdict.Serve;
        }

        if (demand.Need == Need.DefaultRead && server.HoldsLease)
        {
            return server.Applied >= server.Committed ? Verdict.Serve : Verdict.AwaitApplied;
        }

        return Verdict.AwaitReadIndex;
    }

    /// <summary>A replaced leader gets a read index too, from its successor. So a confirmation counts only within one term.</summary>
    private static Verdict DecideAtLeader(in ServerCondition server, Term? confirmedIn) =>
        server.HoldsLease || confirmedIn == server.Term ? Verdict.Serve : Verdict.AwaitReadIndex;

    private static Verdict Elsewhere(in ServerCondition server, Demand demand)
    {
        if (!demand.MayForward)
        {
            return Verdict.Refuse;
        }

        // A leader gets here if it is quarantined and about to hand over, or if it was elected while it loads a snapshot.
        return server.KnowsLeader && !server.IsLeader ? Verdict.Forward : Verdict.AwaitChange;
    }
}
