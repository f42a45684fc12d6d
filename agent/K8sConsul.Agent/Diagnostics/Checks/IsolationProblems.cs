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

        var problem = new Problem(
            "cannot-join",
            Severity.Down,
            $"The agent {agent.Name} cannot join the datacenter.",
            agent.JoinError,
            $"{StartServers(seen)} If they run, check retry_join, and that port 8301 is open for TCP and UDP.")
        {
            Nodes = [agent.Name],
        };
        if (agent.HasNoAddressToJoin)
        {
            // A lookup finds only the machines and pods that run.
            return problem with
            {
                NextStep = $"{StartServers(seen)} If they run, check the lookup in retry_join: its tags or selector, its region and its "
                    + "permissions, or its program.",
            };
        }

        if (ErrorKinds.Of(agent.JoinError) == ErrorKind.WrongDatacenter)
        {
            return problem with
            {
                Cause = $"Its datacenter is {agent.Datacenter}, and that of the members is another: {agent.JoinError}",
                NextStep = "Set \"datacenter\" to that of the members, and restart the agent. If its own is right, correct retry_join.",
            };
        }

        if (agent.HasWrongGossipKey)
        {
            return problem with
            {
                Cause = $"Its gossip key is not the cluster's: {agent.JoinError}",
                NextStep = "Stop the agent, set \"encrypt\" to the cluster's key, delete serf/*.keyring in its data directory, "
                    + "and start it.",
            };
        }

        return problem;
    }

    /// <param name="gap">Why the leader's address could not be read.</param>
    public static Problem OfCalls(Observations seen, Gap gap)
    {
        // The agent's own calls may have had more time to fail than this read, and then have the better error.
        string error = gap.Kind == GapKind.NoResponse && seen.OwnRpcError is { } reported ? reported : gap.Reason;
        ErrorKind kind = ErrorKinds.Of(error);
        string[] alive = LiveServers(seen);
        bool lacksTls = seen.Agent.Value is { Certificates.Count: 0 };
        string nextStep = gap.NextStep ?? ErrorAdvice.ForAgentTls(kind) ?? StepWithoutCause(seen, gap, kind);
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

    private static string StepWithoutCause(Observations seen, Gap gap, ErrorKind error)
    {
        if (gap.Kind != GapKind.NoResponse && error is ErrorKind.Refused or ErrorKind.Timeout)
        {
            return $"{StartServers(seen)} If they run, open their port 8300 for TCP in the firewalls on the way.";
        }

        // Without a server, the agent can verify no token but its recovery token, so it does not tell why it cannot join.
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
