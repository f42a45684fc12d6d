using K8sConsul.Gossip;

namespace K8sConsul.Server.Membership;

/// <summary>What a server needs from the agent's gossip pools.</summary>
/// <param name="Lan">The LAN pool as it is now, without the servers that are known to run HashiCorp's Consul.</param>
/// <param name="Suspects">By name, the members of the LAN pool that are suspected to have failed, and since when.</param>
/// <param name="NextMembersAsync">Completes when <paramref name="Lan"/> or <paramref name="Suspects"/> change next.</param>
/// <param name="Wan">The WAN pool as it is now; empty without one.</param>
/// <param name="AnnounceLeadershipAsync">Tells the LAN pool that this server was elected.</param>
/// <param name="ForceLeaveAsync">Tells all pools that the failed member of this name, without its datacenter, has left.</param>
/// <param name="IsForeignAsync">Whether a server runs HashiCorp's Consul; null if no server can be one.</param>
public sealed record ServerGossip(
    Func<MemberList> Lan,
    Func<IReadOnlyDictionary<string, DateTimeOffset>> Suspects,
    Func<Task> NextMembersAsync,
    Func<IReadOnlyList<WideAreaMember>> Wan,
    Func<CancellationToken, Task> AnnounceLeadershipAsync,
    Func<string, CancellationToken, Task> ForceLeaveAsync,
    Func<Member, Task<bool>>? IsForeignAsync = null)
{
    /// <summary>For a server that runs alone and without ports. It leaves the nodes of the catalog as they are.</summary>
    public static ServerGossip None => new(
        Lan: static () => MemberList.Empty,
        Suspects: static () => new Dictionary<string, DateTimeOffset>(StringComparer.Ordinal),
        NextMembersAsync: static () => new TaskCompletionSource().Task,
        Wan: static () => [],
        AnnounceLeadershipAsync: static _ => Task.CompletedTask,
        ForceLeaveAsync: static (_, _) => Task.CompletedTask)
    {
        IsRunning = false,
    };

    /// <summary>False only for <see cref="None"/>.</summary>
    public bool IsRunning { get; private init; } = true;

    /// <summary>Why this server must not act as its node, or null. Another machine may have its node ID.</summary>
    public Func<CancellationToken, ValueTask<string?>>? FindOwnRefusalAsync { get; init; }

    /// <summary>The keys of the LAN pool in Base64, the primary one first; empty without encryption.</summary>
    public Func<IReadOnlyList<string>> Keys { get; init; } = static () => [];

    /// <summary>Whether a server of HashiCorp's Consul is alive in the LAN pool.</summary>
    public Func<bool> HasForeignServers { get; init; } = static () => false;

    /// <summary>The Raft addresses of HashiCorp's servers in the LAN pool, in any status.</summary>
    public Func<IReadOnlyCollection<string>> ForeignAddresses { get; init; } = static () => [];

    /// <summary>Completes when <see cref="Wan"/> changes next; never without that pool.</summary>
    public Func<Task> NextWanMembersAsync { get; init; } = static () => new TaskCompletionSource().Task;

    /// <summary>Whether the server has failed or left, or is suspected to have failed.</summary>
    public bool IsFailedOrSuspect(ServerInfo server) => !server.IsAlive || Suspects().ContainsKey(server.Name);
}
