using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Explains why the agent that is asked has no server: it cannot join, or its calls fail.</summary>
internal static class IsolationProblems
{
    private const string AddTls =
        "This agent has no TLS settings. If the servers use TLS, give it ca_file and auto_encrypt, and restart it.";

    private const string CompareTls = "A server has closed the connection, and its log says why. If the servers use TLS, this agent "
        + "needs their CA in ca_file, and auto_encrypt or a certificate of its own.";

    /// <returns>Null if the agent has joined, or does not tell.</returns>
    public static Problem? OfJoin(Observations seen)
    {
        bool hasJoined = seen.Members().Value?.Count(static member => member.IsAlive) > 1;
        if (hasJoined || seen.Agent.Value is not { JoinError.Length: > 0 } agent)
        {
            return null;
        }

        ErrorKind kind = ErrorKinds.OfJoin(agent.JoinError);
        string cause = kind switch
        {
            ErrorKind.WrongDatacenter => $"Its datacenter is {agent.Datacenter}, and that of the members is another: {agent.JoinError}",
            ErrorKind.WrongGossipKey => $"Its gossip key is not the cluster's: {agent.JoinError}",
            _ => agent.JoinError,
        };
        string symptom = $"The agent {agent.Name} cannot join the datacenter.";
        return new Problem("cannot-join", Severity.Down, symptom, cause, StepToJoin(seen, kind)!) { Error = kind, Nodes = [agent.Name] };
    }

    /// <param name="gap">Why the leader's address could not be read.</param>
    public static Problem OfCalls(Observations seen, Gap gap)
    {
        // The agent's own calls may have had more time to fail than this read, and then have the better error.
        string error = gap.Kind == GapKind.NoResponse && seen.OwnRpcError is { } reported ? reported : gap.Reason;
        ErrorKind kind = ErrorKinds.Of(error);
        string[] alive = LiveServers(seen);
        bool lacksTls = seen.Agent.Value is { Certificates.Count: 0 };
        string nextStep = gap.NextStep ?? ErrorAdvice.ForAgentTls(kind) ?? StepToJoin(seen, kind) ?? StepWithoutCause(seen, gap, kind);
        if (kind == ErrorKind.Closed)
        {
            nextStep = lacksTls ? AddTls : CompareTls;
        }
        else if (alive.Length > 0 && kind is ErrorKind.Refused or ErrorKind.Timeout)
        {
            error = $"{Phrases.Sentence(error)} Gossip reports these servers as alive: {Phrases.List(alive)}.";

            // A server that requires TLS closes any other connection, and an agent of 2.4 tries again until the read's deadline.
            nextStep = kind == ErrorKind.Timeout && lacksTls ? $"{ErrorAdvice.OpenRpcPort} {AddTls}" : ErrorAdvice.OpenRpcPort;
        }

        return new Problem("no-server", Severity.Down, "The agent reaches no server.", error, nextStep)
        {
            Error = kind,
            Nodes = [seen.Agent.Value?.Name ?? string.Empty],
        };
    }

    /// <returns>Null unless the error is one of <see cref="JoinStates"/>.</returns>
    private static string? StepToJoin(Observations seen, ErrorKind error) => error switch
    {
        ErrorKind.WrongDatacenter =>
            "Set \"datacenter\" to that of the members, and restart the agent. If its own is right, correct retry_join.",
        ErrorKind.WrongGossipKey => ErrorAdvice.SetGossipKey,
        ErrorKind.NodeIdTaken => ErrorAdvice.ResetCopy,

        // A lookup finds only the machines and pods that run.
        ErrorKind.NoJoinAddress => $"{StartServers(seen)} If they run, check the lookup in retry_join: its tags or selector, its region "
            + "and its permissions, or its program.",
        ErrorKind.JoinFailed => "Check that retry_join has the addresses of the servers, and that their port 8301 is open for TCP and "
            + $"UDP. {StartServers(seen)}",
        ErrorKind.NeverJoined => "Put the addresses of the servers in retry_join, and restart the agent. If it has them, run this again "
            + $"in a few seconds. {StartServers(seen)}",
        ErrorKind.LostServers => $"{StartServers(seen)} If they run, check this machine's network, and that port 8301 is open for TCP "
            + "and UDP. If they have new addresses, correct retry_join.",
        ErrorKind.LostEverybody => "This machine is probably cut off. Check its network, and that its firewall admits port 8301 for TCP "
            + $"and UDP. \"consul status\" on a server shows whether the others work. {StartServers(seen)}",
        _ => null,
    };

    private static string StepWithoutCause(Observations seen, Gap gap, ErrorKind error)
    {
        if (gap.Kind != GapKind.NoResponse && error is ErrorKind.Refused or ErrorKind.Timeout)
        {
            // An agent calls only the servers that gossip reports as alive.
            return "Gossip still reaches the servers, so open their port 8300 for TCP in the firewalls on the way, also in that of this "
                + "machine. If it is open, check whether the network drops large packets (MTU), and whether the servers' logs say that "
                + "they refuse this agent.";
        }

        // Without a server, an agent can verify no token but its recovery token. Before 2.5, it does not tell why it cannot join.
        string look = seen.Agent.HasValue ? "read this agent's log." : "read this agent's log, or pass its agent_recovery token.";
        return $"{StartServers(seen)} If they run, {look} If the log says \"No installed keys\", the gossip key is wrong. "
            + "Otherwise run \"consul status\" on a server, and check retry_join, the datacenter's name, the certificates, "
            + "and the ports 8300 and 8301.";
    }

    /// <returns>Each with the address of its RPC port.</returns>
    public static string[] LiveServers(Observations seen) =>
    [
        .. from member in seen.AgentMembers.Value ?? []
           where member.ToOverview().IsAlive && member.Tags.GetValueOrDefault("role") == ConsulTags.ServerRole
           let host = member.Addr.Contains(':', StringComparison.Ordinal) ? $"[{member.Addr}]" : member.Addr
           select $"{member.Name} ({host}:{member.Tags.GetValueOrDefault("port")})",
    ];

    /// <summary>Without a server, the agent cannot tell whether any runs.</summary>
    private static string StartServers(Observations seen) => seen.MayBeOnKubernetes
        ? "Start the servers if they are down. On Kubernetes, \"kubectl describe consulcluster\" says what they wait for."
        : "Start the servers if they are down.";
}
