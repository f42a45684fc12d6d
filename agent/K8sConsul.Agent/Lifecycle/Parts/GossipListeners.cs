using K8sConsul.Gossip;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The events of the LAN pool that concern only clients, or only servers.</summary>
internal sealed record GossipListeners
{
    public Action ServerJoined { get; init; } = static () => { };

    public Action<Member> MemberFailed { get; init; } = static _ => { };

    public Action<Member> MemberReaped { get; init; } = static _ => { };

    /// <summary>Is called with the name of the new leader.</summary>
    public Action<string> LeaderElected { get; init; } = static _ => { };
}
