using System.Runtime.InteropServices;

namespace K8sConsul.Operator.Planning;

/// <summary>How far ACLs, TLS and gossip encryption are turned on.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Stages(AccessStage Access, TlsStage Tls, GossipStage Gossip);

/// <summary>The stages that the templates and the pods have, at one moment.</summary>
public sealed record ObservedStages
{
    /// <summary>The stages that new pods get.</summary>
    public Stages Present { get; init; }

    /// <summary>All members are ready in the present stage of ACLs, and the primary datacenter is joined if there is one.</summary>
    public bool IsAccessComplete { get; init; }

    public IReadOnlyList<StageMember<TlsStage>> TlsMembers { get; init; } = [];

    public IReadOnlyList<StageMember<GossipStage>> GossipMembers { get; init; } = [];

    /// <summary>Other datacenters use the same gossip key.</summary>
    public bool IsKeyShared { get; init; }
}

/// <summary>The part of <see cref="ClusterPlan"/> that advances the stages of ACLs, TLS and gossip encryption. Pure.</summary>
/// <param name="Target">The stages that the cluster moves to. They differ from the wanted ones where a change is not possible.</param>
/// <param name="Next">The stages that pods get from now on.</param>
public sealed record SecurityPlan(Stages Present, Stages Target, Stages Next)
{
    /// <param name="step">That of the servers. A stage follows the next only while they have nothing else to do.</param>
    public static SecurityPlan Of(Stages wanted, Observed servers, ObservedStages observed, Step step)
    {
        Stages present = observed.Present;
        bool isNew = !servers.IsBootstrapped;
        var target = new Stages(
            isNew || present.Access == AccessStage.Off ? wanted.Access : AccessStage.On,
            wanted.Tls,
            CanChangeGossip(wanted.Gossip, servers, observed) ? wanted.Gossip : present.Gossip);
        bool isAtRest = step is Rest or WaitForNode;
        var next = new Stages(
            AccessPlan.Next(wanted.Access == AccessStage.On, present.Access, isNew, isReached: isAtRest && observed.IsAccessComplete),
            isNew ? target.Tls : StagePlan.Next(target.Tls, present.Tls, isAtRest, observed.TlsMembers),

            // Unlike the stages of TLS and ACLs, these wait for a server on a lost node: its volume keeps a keyring.
            isNew ? target.Gossip : StagePlan.Next(target.Gossip, present.Gossip, step is Rest, observed.GossipMembers));
        return new SecurityPlan(present, target, next);
    }

    /// <summary>The changes that have stages left.</summary>
    public IEnumerable<Wait> Changes()
    {
        if (Present.Access != Target.Access)
        {
            yield return new Wait(Operations.ChangeAcl, $"servers and agents change to the stage {Next.Access} of ACLs");
        }

        if (Present.Gossip != Target.Gossip)
        {
            yield return new Wait(Operations.ChangeGossip, $"servers and agents change to the stage {Next.Gossip} of gossip encryption");
        }

        if (Present.Tls != Target.Tls)
        {
            yield return new Wait(Operations.ChangeTls, $"servers and agents change to the stage {Next.Tls} of TLS");
        }
    }

    private static bool CanChangeGossip(GossipStage wanted, Observed servers, ObservedStages observed)
    {
        if (observed is { IsKeyShared: true, Present.Gossip: GossipStage.Off or GossipStage.On })
        {
            return false;
        }

        // A server that has started keeps its keyring even without a first leader, and only the stages delete it.
        bool mayHaveStarted = servers.Replicas is not null || servers.Volumes.Count > 0;
        return servers.IsBootstrapped || !mayHaveStarted || wanted != GossipStage.Off;
    }
}
