namespace K8sConsul.Operator.Planning;

/// <summary>What the user wants of the servers.</summary>
public sealed record Wanted
{
    public int Replicas { get; init; } = 3;

    public bool IsHibernated { get; init; }

    /// <summary>Servers with a number below this are not restarted.</summary>
    public int UpdatePartition { get; init; }

    /// <summary>How long one server must be ready with a template before another gets it.</summary>
    public TimeSpan CanaryPeriod { get; init; }

    /// <summary>The user asks to try a change again that was given up.</summary>
    public bool RetriesRollout { get; init; }

    /// <summary>Bytes.</summary>
    public long VolumeSize { get; init; }

    /// <summary>Null: the default class.</summary>
    public string? StorageClass { get; init; }

    /// <summary>Whether volumes of servers that are gone for good are deleted.</summary>
    public bool DeletesVolumes { get; init; }

    /// <summary>The user confirmed that the servers which cannot come back are given up.</summary>
    public bool RecoversQuorum { get; init; }

    /// <summary>The value of <see cref="ReplacementPlan.RequestAnnotation"/>, or null.</summary>
    public string? Replacement { get; init; }

    /// <summary>The stages that the cluster is to have in the end.</summary>
    public Stages Stages { get; init; }
}

/// <summary>The servers as Kubernetes and Consul tell of them, at one moment.</summary>
public sealed record Observed
{
    /// <summary>Whether a first leader was ever elected.</summary>
    public bool IsBootstrapped { get; init; }

    /// <summary>How many servers the StatefulSet is told to have. Null: there is no StatefulSet.</summary>
    public int? Replicas { get; init; }

    /// <summary>Bytes that the StatefulSet asks for each new volume.</summary>
    public long VolumeTemplateSize { get; init; }

    public string? VolumeTemplateClass { get; init; }

    /// <summary>Whether the StatefulSet gives new claims other labels than the spec has.</summary>
    public bool HasOutdatedVolumeLabels { get; init; }

    /// <summary>The StatefulSet is being deleted, and cannot be created again yet.</summary>
    public bool IsTerminating { get; init; }

    /// <summary>The pod template has a quorum recovery, which not all servers have run.</summary>
    public bool IsRecovering { get; init; }

    /// <summary>The change of the pod template that has not reached all servers. Null: none, or there is nothing to fall back to.</summary>
    public Rollout? Rollout { get; init; }

    public DateTime Now { get; init; }

    /// <summary>How long the StatefulSet has lacked a pod.</summary>
    public TimeSpan MissingFor { get; init; }

    /// <summary>How many pods it takes to run all Raft peers of the last status.</summary>
    public int KnownReplicas { get; init; }

    /// <summary>The servers have a leader, but reject the operator's ACL token.</summary>
    public bool IsDenied { get; init; }

    /// <summary>The last reconcile has missed a Secret that running pods depend on.</summary>
    public bool HasLostSecret { get; init; }

    /// <summary>Null: the cluster has no migration, or no server knows a leader.</summary>
    public ObservedMigration? Migration { get; init; }

    /// <summary>A response has shown that the servers have a leader, even if <see cref="Consensus"/> could not be read.</summary>
    public bool HasSignOfLeader => IsDenied || Migration is not null;

    /// <summary>What the next server needs and is not there yet, as words for people. Null: nothing.</summary>
    public string? NextServerLacks { get; init; }

    /// <summary>Agents are being replaced, and need a server to become ready.</summary>
    public bool AreAgentsRolling { get; init; }

    /// <summary>The servers' pods, by number.</summary>
    public IReadOnlyList<ServerPod> Pods { get; init; } = [];

    public IReadOnlyList<Volume> Volumes { get; init; } = [];

    /// <summary>What the leader says. Null: there is none.</summary>
    public Consensus? Consensus { get; init; }

    /// <summary>How long there has been no leader. With <see cref="IsDenied"/>, how long the token has been rejected.</summary>
    public TimeSpan LeaderlessFor { get; init; }

    /// <summary>Servers that answer without a leader, with how far their logs reach.</summary>
    public IReadOnlyList<LogPosition> Logs { get; init; } = [];
}

public sealed record ServerPod
{
    public int Number { get; init; }

    public string Name { get; init; } = "";

    public string Uid { get; init; } = "";

    public bool IsReady { get; init; }

    /// <summary>Since it was last ready, or since it was made.</summary>
    public TimeSpan NotReadyFor { get; init; }

    /// <summary>Since it last became ready. Zero if it is not ready.</summary>
    public TimeSpan ReadyFor { get; init; }

    public TimeSpan Age { get; init; }

    /// <summary>Identifies the template from which it was made.</summary>
    public string Revision { get; init; } = "";

    /// <summary>Equal for pods that ask the same of the scheduler, apart from their volumes.</summary>
    public string Placement { get; init; } = "";

    /// <summary>One of its containers has ended at some time, and not because of its node. It may work now.</summary>
    public bool HasCrashed { get; init; }

    /// <summary>It is not ready, and crashes, lacks its image or fits no node.</summary>
    public bool CannotStart { get; init; }

    /// <summary>Its template or configuration is not the present one.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>It was made with the quorum recovery that the template has.</summary>
    public bool HasRecovery { get; init; }

    public bool IsDeleting { get; init; }

    /// <summary>Its agent container is not running.</summary>
    public bool IsPending { get; init; }

    public bool IsUnscheduled { get; init; }

    /// <summary>Its node has not responded for <see cref="ServerPlan.LostAfter"/>. No template causes that, and no restart helps.</summary>
    /// <remarks>It may still run and vote, but its kubelet can return and stop it at any time, so no step relies on that vote.</remarks>
    public bool IsLost { get; init; }
}

public sealed record Volume
{
    public int Number { get; init; }

    public string Claim { get; init; } = "";

    /// <summary>That of the claim.</summary>
    public string Uid { get; init; } = "";

    /// <summary>The name of the pod that mounts it.</summary>
    public string Server => Claim["data-".Length..];

    /// <summary>Bytes asked for.</summary>
    public long Size { get; init; }

    public string? Class { get; init; }

    /// <summary>It has no volume and no data source, so deleting it loses nothing.</summary>
    public bool IsUnbound { get; init; }

    /// <summary>It is older than the StatefulSet, so an earlier cluster or an interrupted bootstrap may have left its data there.</summary>
    public bool IsKept { get; init; }

    /// <summary>The user created it, and the operator neither changes nor deletes it.</summary>
    public bool IsForeign { get; init; }

    public bool IsDeleting { get; init; }
}

/// <summary>The Raft configuration and autopilot's word on it.</summary>
public sealed record Consensus
{
    public IReadOnlyList<Peer> Peers { get; init; } = [];

    /// <summary>How many voters may fail without the loss of the quorum.</summary>
    public int FailureTolerance { get; init; }

    /// <summary>Below how many servers autopilot removes none.</summary>
    public int MinQuorum { get; init; }

    /// <summary>Servers that gossip still lists as failed or left.</summary>
    public IReadOnlyList<string> GoneMembers { get; init; } = [];

    /// <summary>Servers that gossip lists as alive.</summary>
    public IReadOnlyList<string> LiveServers { get; init; } = [];

    /// <summary>Whether servers of HashiCorp's Consul are alive in the pool. No list in this record has them.</summary>
    public bool HasForeignServers { get; init; }

    /// <summary>Whether those servers have ACLs.</summary>
    public bool HasForeignAcls { get; init; }

    /// <summary>Client agents that gossip lists as failed.</summary>
    public IReadOnlyList<string> FailedAgents { get; init; } = [];

    /// <summary>Living servers that do not name their release in gossip, as all do since 2.1.</summary>
    public IReadOnlyList<string> ServersWithoutRelease { get; init; } = [];

    /// <summary>The release that each of the other living servers names, such as <c>2.3.0-rc1</c>.</summary>
    public IReadOnlyList<(string Server, string Release)> Releases { get; init; } = [];

    /// <summary>The living servers of an earlier release.</summary>
    /// <param name="release">2.1 or later.</param>
    public IEnumerable<string> ServersBefore(Version release) => ServersWithoutRelease.Concat(Releases
        .Where(one => Version.TryParse(one.Release.Split('-')[0], out Version? found) && found < release)
        .Select(static one => one.Server));
}

public sealed record Peer
{
    public string Id { get; init; } = "";

    /// <summary>The pod's name.</summary>
    public string Name { get; init; } = "";

    public bool IsLeader { get; init; }

    public bool IsVoter { get; init; }

    public bool IsHealthy { get; init; }

    /// <summary>Since when its health did not change.</summary>
    public TimeSpan StableFor { get; init; }
}

public sealed record LogPosition
{
    /// <summary>The pod's name.</summary>
    public string Name { get; init; } = "";

    public long Term { get; init; }

    public long Index { get; init; }
}
