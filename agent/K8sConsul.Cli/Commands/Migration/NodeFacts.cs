using K8sConsul.Contracts.Model;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using ConsulTags = K8sConsul.Gossip.ConsulTags;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What gossip knows of a node's agent.</summary>
internal enum Presence
{
    /// <summary>It has none, or that failed before the servers started.</summary>
    Unknown,

    Alive,

    /// <summary>It has failed, or its machine is switched off.</summary>
    Off,

    /// <summary>It has left gracefully, or was made to leave.</summary>
    Left,
}

/// <summary>A node of the catalog, a member of the gossip pool, or both.</summary>
internal sealed record NodeFacts(string Name)
{
    public Presence Presence { get; init; }

    /// <summary>Whether its agent ran K8sConsul when gossip last heard from it.</summary>
    public bool HasMoved { get; init; }

    public bool IsServer { get; init; }

    /// <summary>A leader gives this check to each node with an agent, also to one that has failed or that uses other servers.</summary>
    public bool HasSerfHealth { get; init; }

    /// <summary>Whether it has the <see cref="Handover.PendingCheck"/>.</summary>
    public bool IsPending { get; init; }

    /// <summary>Whether one of its services needs a certificate of the mesh.</summary>
    public bool IsInMesh { get; init; }

    /// <summary>Whether it is a client that uses HashiCorp's servers, or will use them when it starts again.</summary>
    /// <remarks>Gossip does not tell a server about the members that failed before it started, so the catalog counts too.</remarks>
    public bool IsUnmovedClient => !IsServer && !HasMoved && Presence switch
    {
        Presence.Alive => true,
        Presence.Left => false,
        _ => HasSerfHealth,
    };

    /// <param name="members">A name may be listed by both sides.</param>
    public static List<NodeFacts> AllOf(Inventory catalog, IEnumerable<AgentMember> members)
    {
        var nodes = new Dictionary<string, NodeFacts>(StringComparer.OrdinalIgnoreCase);
        foreach (ItemId id in catalog.Ids)
        {
            NodeFacts node = nodes.GetValueOrDefault(id.Node) ?? new NodeFacts(id.Node) { IsServer = catalog.IsServer(id.Node) };
            nodes[id.Node] = id switch
            {
                { Kind: ItemId.Check, Name: CheckRecord.SerfHealthId } => node with { HasSerfHealth = true },
                { Kind: ItemId.Check, Name: Handover.PendingCheck } => node with { IsPending = true },
                { Kind: ItemId.Service } when NeedsCertificate(catalog[id]) => node with { IsInMesh = true },
                _ => node,
            };
        }

        foreach (IGrouping<string, AgentMember> views in members.GroupBy(static member => member.Name, StringComparer.OrdinalIgnoreCase))
        {
            // A side that sees the agent alive is the most recent. In doubt, the agent has not moved.
            AgentMember member = views.OrderBy(static view => (view.Status != (int)MemberStatus.Alive ? 2 : 0) + (IsOurs(view) ? 1 : 0))
                .First();
            nodes[member.Name] = (nodes.GetValueOrDefault(member.Name) ?? new NodeFacts(member.Name)) with
            {
                Presence = PresenceOf(member),
                HasMoved = IsOurs(member),
                IsServer = member.Tags.GetValueOrDefault("role") == ConsulTags.ServerRole,
            };
        }

        return [.. nodes.Values];
    }

    private static bool NeedsCertificate(Fields service) => service.Has("Kind") || service.Map("Connect").Has("Native");

    private static bool IsOurs(AgentMember member) => member.Tags.ContainsKey(ConsulTags.ReleaseTag);

    private static Presence PresenceOf(AgentMember member) => (MemberStatus)member.Status switch
    {
        MemberStatus.Alive => Presence.Alive,
        MemberStatus.Left => Presence.Left,
        _ => Presence.Off,
    };
}
