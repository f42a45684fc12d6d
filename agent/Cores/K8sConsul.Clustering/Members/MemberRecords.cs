using System.Globalization;
using K8sConsul.Gossip;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Members;

/// <summary>What the leader keeps in the catalog for a member: its node, the check serfHealth, and for a server one service.</summary>
public static class MemberRecords
{
    /// <summary>The name and the ID of the service that stands for a server.</summary>
    public const string ConsulServiceId = "consul";

    private const string SerfHealthName = "Serf Health Status";
    private const string AliveOutput = "Agent alive and reachable";
    private const string FailedOutput = "Agent not live or unreachable";

    /// <summary>Whether the node is marked as failed, or was so when this run of its agent joined or at any time since.</summary>
    /// <param name="runId">See <see cref="RestartTags.Run"/>.</param>
    internal static bool ShowsFailure(CheckRecord serfHealth, string runId) => serfHealth.Status == CheckStatus.Critical
        ? !string.Equals(serfHealth.Output, ReplacedOutput(runId), StringComparison.Ordinal)
        : string.Equals(serfHealth.Output, ReturnedOutput(runId), StringComparison.Ordinal);

    /// <summary>The next write that a live member needs; null if the catalog is right.</summary>
    /// <param name="server">Null for a client agent.</param>
    internal static WriteNode? ForAlive(Member member, ServerParts? server, StateSnapshot state)
    {
        // Gossip gives a name to one live member, so a node with this name and another ID has ended, perhaps while nobody led.
        // The catalog passes a name on only when its node is dead.
        string id = member.Tag(ConsulTags.Identity);
        if (id.Length > 0
            && state.Node(member.Name) is { Id.Length: > 0 } former
            && !string.Equals(former.Id, id, StringComparison.OrdinalIgnoreCase)
            && state.Check(member.Name, CheckRecord.SerfHealthId) is { Status: not CheckStatus.Critical } check)
        {
            string output = member.Tag(RestartTags.Run) is { Length: > 0 } runId ? ReplacedOutput(runId) : FailedOutput;
            return new WriteNode(member.Name, NodeChange.Replaced, Failure(former, output, check.Notes));
        }

        StateCommand? command = Registration(member, server is null ? null : ConsulService(member, server), state);
        return command is null ? null : new WriteNode(member.Name, NodeChange.Joined, command);
    }

    /// <summary>The write that marks a node as failed; null if it is marked so, or is not in the catalog.</summary>
    internal static WriteNode? ForFailed(string name, StateSnapshot state)
    {
        CheckRecord? check = state.Check(name, CheckRecord.SerfHealthId);
        if (state.Node(name) is not { } node || check is { Status: CheckStatus.Critical })
        {
            return null;
        }

        return new WriteNode(name, NodeChange.Failed, Failure(node, FailedOutput, check?.Notes ?? string.Empty));
    }

    /// <summary>The write that removes a node with all that it has; null if it is not in the catalog.</summary>
    internal static WriteNode? ForGone(string name, NodeChange reason, StateSnapshot state) =>
        state.Node(name) is null ? null : new WriteNode(name, reason, new DeregisterCommand(name, string.Empty, string.Empty));

    private static StateCommand? Registration(Member member, ServiceRecord? service, StateSnapshot state)
    {
        string address = member.Ip.ToString();
        string id = member.Tag(ConsulTags.Identity);
        string notes = AbsenceTerms.Of(member).ToNotes();
        NodeRecord? node = state.Node(member.Name);
        bool isAtAddress = node is not null && string.Equals(node.Address, address, StringComparison.Ordinal);
        bool hasService = service is null || state.Service(member.Name, ConsulServiceId)?.IsSame(service) == true;
        bool hasCheck = state.Check(member.Name, CheckRecord.SerfHealthId) is { Status: CheckStatus.Passing } present
            && string.Equals(present.Notes, notes, StringComparison.Ordinal);
        if (isAtAddress && hasService && hasCheck)
        {
            return null;
        }

        CheckRecord check = SerfHealth(member.Name, CheckStatus.Passing, OutputWhileAlive(member, state), notes);
        bool hasId = id.Length == 0 || string.Equals(node?.Id, id, StringComparison.OrdinalIgnoreCase);
        if (node is null || (isAtAddress && hasId))
        {
            return new RegisterCommand
            {
                Node = new NodeRecord { Id = id, Node = member.Name, Address = address, Datacenter = member.Tag("dc") },

                // The agent updates its own node by anti-entropy, and may do so before this command is applied.
                SkipNodeUpdate = true,
                Service = service,
                Checks = [check],
            };
        }

        // The node itself must change, and whatever else its agent has stored there must stay. So the write is conditional.
        NodeRecord changed = node with { Id = id.Length == 0 ? node.Id : id, Node = member.Name, Address = address };
        List<TxnOperation> operations = [new TxnNodeOperation(CatalogVerb.Cas, changed), new TxnCheckOperation(CatalogVerb.Set, check)];
        if (service is not null)
        {
            operations.Add(new TxnServiceOperation(CatalogVerb.Set, service));
        }

        return new TxnCommand(operations);
    }

    /// <summary>
    /// The leader usually marks a returning node as alive before its agent has read the catalog. The output keeps the fact that the node
    /// had failed, so that an agent with a restart grace does not take over the health from before the failure.
    /// </summary>
    private static string OutputWhileAlive(Member member, StateSnapshot state)
    {
        string runId = member.Tag(RestartTags.Run);
        bool hasFailed = runId.Length > 0 && state.Check(member.Name, CheckRecord.SerfHealthId) is { } check && ShowsFailure(check, runId);
        return hasFailed ? ReturnedOutput(runId) : AliveOutput;
    }

    private static string ReturnedOutput(string runId) => $"{AliveOutput} (run {runId}, after a failure)";

    /// <summary>A healthy node is critical for a moment when it passes its name to a new ID. That is no failure of the new run.</summary>
    private static string ReplacedOutput(string runId) => $"{FailedOutput} (replaced by run {runId})";

    /// <summary>A transaction, because a registration would bring back a node that somebody removes at the same time.</summary>
    private static TxnCommand Failure(NodeRecord node, string output, string notes) =>
        new([new TxnCheckOperation(CatalogVerb.Set, SerfHealth(node.Node, CheckStatus.Critical, output, notes))]);

    private static CheckRecord SerfHealth(string node, string status, string output, string notes) => new()
    {
        Node = node,
        CheckId = CheckRecord.SerfHealthId,
        Name = SerfHealthName,
        Status = status,
        Output = output,
        Notes = notes,
    };

    private static ServiceRecord ConsulService(Member member, ServerParts server) => new()
    {
        Node = member.Name,
        Id = ConsulServiceId,
        Service = ConsulServiceId,
        Port = server.RpcAddress.Port,
        Meta = StringMap.Of(
            ("non_voter", server.NonVoter ? "true" : "false"),
            ("raft_version", server.RaftVersion.ToString(CultureInfo.InvariantCulture)),
            ("serf_protocol_current", member.ProtocolCur.ToString(CultureInfo.InvariantCulture)),
            ("serf_protocol_min", member.ProtocolMin.ToString(CultureInfo.InvariantCulture)),
            ("serf_protocol_max", member.ProtocolMax.ToString(CultureInfo.InvariantCulture)),
            ("version", server.Build.ToString())),
    };
}
