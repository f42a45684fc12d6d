namespace K8sConsul.Operator.Planning;

/// <summary>One thing to do about the servers. After it the operator looks again and decides anew, so that it may stop at any point.</summary>
/// <param name="Operation">What it is a part of, for the status. Empty: of nothing that people wait for.</param>
/// <param name="Reason">Why, as a sentence for people.</param>
public abstract record Step(string Operation, string Reason)
{
    /// <summary>Whether a server stops or the consensus changes. There is at most one such step at a time.</summary>
    public virtual bool IsDisruptive => false;
}

/// <summary>Everything is as wanted.</summary>
public sealed record Rest() : Step("", "");

public record Wait(string Operation, string Reason) : Step(Operation, Reason);

/// <summary>Only servers on lost nodes keep the cluster from being as wanted, and the quorum allows restarts without them.</summary>
public sealed record WaitForNode(string Reason) : Wait("", Reason);

/// <summary>A change that cannot begin while a server is unhealthy. The status reports that server first.</summary>
public sealed record WaitForServers(string Operation, string Reason) : Wait(Operation, Reason);

/// <summary>No further server gets the new template until the user acts.</summary>
public abstract record RolloutFailure(string Reason) : Wait(Operations.Restart, Reason);

/// <summary>See <see cref="Rollout.Failure"/>.</summary>
public sealed record RolloutAbandoned(string Cause) : RolloutFailure(Rollout.Abandonment("servers", Cause));

/// <summary>A server has crashed with the new template.</summary>
/// <param name="KeepsVolume">Only its pod keeps its claim from being deleted.</param>
public sealed record RolloutStopped(string Name, bool KeepsVolume = false) : RolloutFailure(
    $"the rollout has stopped, because {Name} has crashed with the change. Set the change back"
    + (KeepsVolume ? "" : ", or delete that pod to try again"));

/// <summary>Waits for what will not come by itself.</summary>
public sealed record Stuck(string Operation, string Reason) : Step(Operation, Reason);

/// <summary>Makes the StatefulSet, or starts several servers that have been in it before.</summary>
public sealed record CreateServers(int Replicas, string Operation, string Reason) : Step(Operation, Reason);

public sealed record AddServer(int Replicas, string Reason) : Step(Operations.ScaleUp, Reason)
{
    public override bool IsDisruptive => true;
}

/// <summary>Takes a server out of the consensus, then its pod away.</summary>
/// <param name="PeerId">Null: it is in no consensus any more.</param>
public sealed record RemoveServer(string Name, string? PeerId, int Replicas, string Reason) : Step(Operations.ScaleDown, Reason)
{
    public override bool IsDisruptive => true;
}

public sealed record TransferLeadership(string ToId, string ToName, string Operation, string Reason) : Step(Operation, Reason)
{
    public override bool IsDisruptive => true;
}

/// <summary>Deletes a pod, which comes back with the present template.</summary>
public sealed record RestartServer(string Name, string Uid, string Reason) : Step(Operations.Restart, Reason)
{
    public override bool IsDisruptive => true;
}

/// <summary>Deletes a pod that must not have the new template. It comes back with the proven one.</summary>
public sealed record RevertServer(string Name, string Uid) : Step(Operations.Restart, $"{Name} returns to the last proven template")
{
    public override bool IsDisruptive => true;
}

/// <summary>Removes a server's Raft peer, claim and pod. It comes back with an empty volume, and copies the data from the leader.</summary>
/// <param name="PeerId">Null: it is no peer.</param>
/// <param name="PodUid">Null: it has no pod.</param>
public sealed record ReplaceServer(string Name, string? PeerId, string? PodUid, string Claim)
    : Step(Operations.ReplaceServer, $"{Name} is replaced by a server with an empty volume")
{
    public override bool IsDisruptive => true;

    public static ReplaceServer Of(Server server) => new(server.Volume!.Server, server.Peer?.Id, server.Pod?.Uid, server.Volume.Claim);
}

/// <summary>Stops all pods at once, so that no leader sees a server fail and removes its Raft peer.</summary>
public sealed record Hibernate() : Step(Operations.Hibernate, "all pods stop, and the servers' volumes are kept")
{
    public override bool IsDisruptive => true;
}

public sealed record ForgetMember(string Name) : Step("", $"{Name} is gone for good");

public sealed record SetMinQuorum(int Servers) : Step("", $"autopilot keeps at least {Servers} servers");

public sealed record GrowVolume(string Claim, long Size) : Step(Operations.ExpandVolumes, $"{Claim} gets its new size");

public sealed record DeleteVolume(string Claim) : Step(Operations.ScaleDown, $"{Claim} belonged to a server that is no longer wanted");

/// <summary>Deletes a claim that never got a volume, so that it is created again from the corrected template.</summary>
public sealed record DiscardClaim(string Claim) : Step("", $"{Claim} has no volume and is replaced");

/// <summary>Deletes the StatefulSet and its pods before the first election: all servers must expect the same number.</summary>
public sealed record RestartBootstrap(int Replicas) : Step(Operations.Bootstrap, $"the bootstrap starts again with {Replicas} servers");

/// <summary>Deletes the StatefulSet and leaves its pods: some of its fields change only so. It is made again at the next look.</summary>
public sealed record ReplaceStatefulSet(string Reason) : Step(Operations.ExpandVolumes, Reason);

/// <summary>Starts all servers anew: one with its data as the only voter, the others empty, to join it.</summary>
public sealed record RecoverQuorum(string Survivor) : Step(Operations.RecoverQuorum, $"{Survivor} has the newest data: it goes on alone, and the others join it")
{
    public override bool IsDisruptive => true;
}

/// <summary>The names of what people wait for.</summary>
public static class Operations
{
    public const string Bootstrap = "Bootstrap";
    public const string Connect = "Connect";
    public const string ScaleUp = "ScaleUp";
    public const string ScaleDown = "ScaleDown";
    public const string Hibernate = "Hibernate";
    public const string Resume = "Resume";
    public const string Restart = "Restart";
    public const string ExpandVolumes = "ExpandVolumes";
    public const string RecoverQuorum = "RecoverQuorum";
    public const string ChangeTls = "ChangeTls";
    public const string ChangeAcl = "ChangeAcl";
    public const string ChangeGossip = "ChangeGossip";
    public const string ReplaceServer = "ReplaceServer";
    public const string UpdateAgents = "UpdateAgents";
}
