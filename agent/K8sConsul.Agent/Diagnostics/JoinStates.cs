using K8sConsul.Gossip;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>
/// Why a client agent has no server. Such an agent can verify no token, so it tells this to anybody, and the texts have no name or address.
/// </summary>
internal static class JoinStates
{
    public static readonly (string Text, ErrorKind Kind)[] All =
    [
        ("the members refuse this agent, because its datacenter is not theirs", ErrorKind.WrongDatacenter),
        ("the members refuse this agent, because its gossip key is not theirs", ErrorKind.WrongGossipKey),
        ("the members refuse this agent, because another one has its node ID", ErrorKind.NodeIdTaken),
        ("the lookup in retry_join gives this agent no address", ErrorKind.NoJoinAddress),
        ("this agent has not joined since its start, and reaches no address in its retry_join", ErrorKind.JoinFailed),
        ("this agent has met no server since its start", ErrorKind.NeverJoined),
        ("this agent had joined, but all its servers have failed or left", ErrorKind.LostServers),
        ("this agent had joined, but has lost the servers and all other agents", ErrorKind.LostEverybody),
        ("the certificate of this agent is not signed by a CA in its ca_file", ErrorKind.OwnCertificate),
        ("by its own clock, the certificate or the CA of this agent has expired or is not valid yet", ErrorKind.OwnExpiredCertificate),
    ];

    /// <param name="joinError">Of the last attempt to join; empty if that succeeded, or none was made.</param>
    /// <param name="others">All members but the agent itself, in any state.</param>
    public static string Describe(string joinError, IReadOnlyList<(bool IsServer, MemberStatus Status)> others)
    {
        ErrorKind state = ErrorKinds.OfJoin(joinError);
        bool hasMetServer = others.Any(static member => member.IsServer);
        if (hasMetServer && state is ErrorKind.NeverJoined or ErrorKind.JoinFailed or ErrorKind.NoJoinAddress)
        {
            // Client agents rarely fail together with the servers.
            bool isAlone = others.Contains((false, MemberStatus.Failed)) && others.All(static one => one.Status != MemberStatus.Alive);
            state = isAlone ? ErrorKind.LostEverybody : ErrorKind.LostServers;
        }

        return TextOf(state);
    }

    public static string TextOf(ErrorKind state) => Array.Find(All, known => known.Kind == state).Text;
}
