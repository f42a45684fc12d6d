using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Cli.Output;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

/// <summary>Which servers a recovery keeps, whether it is safe, and what it gives up. It reads and writes nothing.</summary>
internal sealed record RecoveryPlan(StoredCluster Stored, IReadOnlyList<RecoveryPeer> Peers)
{
    /// <param name="survivors">Names, IDs or addresses. Each may be followed by an equals sign and a new address.</param>
    /// <exception cref="CommandFailedException">They are not a set of peers that includes this server.</exception>
    public static RecoveryPlan Of(StoredCluster stored, string selfId, IReadOnlyList<string> survivors)
    {
        List<RecoveryPeer> peers =
        [
            .. stored.Peers
                .Select(peer => new RecoveryPeer(
                    peer.Server, peer.Name.Length > 0 ? peer.Name : IdOf(peer.Server), Is(selfId, IdOf(peer.Server))))
                .OrderBy(static peer => peer.Name, StringComparer.Ordinal),
        ];
        if (!peers.Exists(static peer => peer.IsSelf))
        {
            throw new CommandFailedException(
                $"This server ({selfId}) had left the cluster, so its data is out of date. Use another survivor.");
        }

        foreach (string[] survivor in survivors.Select(static text => text.Split('=', 2)))
        {
            int at = IndexOf(survivor[0], peers);
            string address = survivor is [_, string moved] ? ParseAddress(moved) : peers[at].Address;
            peers[at] = peers[at] with { Survives = true, Address = address };
        }

        if (survivors.Count > 0 && peers.Find(static peer => peer is { IsSelf: true, Survives: false }) is { } self)
        {
            throw new CommandFailedException(
                $"This is the data of {self.Name}, which is not among the survivors. Run the command on a survivor.");
        }

        if (peers.Where(static peer => peer.Survives).CountBy(static peer => peer.Address).Any(static address => address.Value > 1))
        {
            throw new CommandFailedException("Two survivors have the same address.");
        }

        return new RecoveryPlan(stored, peers);
    }

    /// <summary>Why the recovery could lead to two clusters, or to no leader; null if no other server objects.</summary>
    public string? FindObstacle()
    {
        if (Peers.FirstOrDefault(static peer => peer.Condition == PeerCondition.HasLeader) is { } led)
        {
            return $"{led.Name} reports the leader {led.Detail}, so the cluster needs no recovery. "
                + "Start this server without a raft/peers.json.";
        }

        if (Peers.FirstOrDefault(static peer => peer.Condition == PeerCondition.OtherServerHasLeader) is { } successor)
        {
            return $"Another server runs at the address of {successor.Name}, and reports the leader {successor.Detail}.\n"
                + "If that cluster has your data, it needs no recovery. If it is a new one, stop its servers and empty their data "
                + "directories first.";
        }

        if (Peers.FirstOrDefault(static peer => peer.Condition == PeerCondition.Undetermined) is { } unclear)
        {
            return $"{unclear.Name} is running, but cannot be asked for a leader: {unclear.Detail}\n"
                + "Stop it. If the servers use TLS, you can also pass this server's configuration with -config-dir.";
        }

        if (Peers.FirstOrDefault(static peer => peer.Condition == PeerCondition.OtherServer) is { } replaced)
        {
            return $"The server at {replaced.Address} has data, but not the ID of {replaced.Name}. Stop it.\n"
                + "Name only the servers that still have their data, with NAME=IP:PORT if one has moved.";
        }

        if (NamesOf(static peer => peer is { Condition: PeerCondition.Empty, Survives: true }) is { Length: > 0 } empty)
        {
            return $"A server without data is not a survivor. Leave out {empty}.\n"
                + "Empty servers join the recovered cluster as new ones.";
        }

        return Peers.FirstOrDefault(static peer => peer is { Condition: PeerCondition.RunsWithoutLeader, Survives: false }) is { } forgotten
            ? $"{forgotten.Name} is running, but is not among the survivors. Name it too, or stop it."
            : null;
    }

    /// <summary>The servers, and the end of this server's log.</summary>
    public string DescribePeers()
    {
        bool isChosen = Peers.Any(static peer => peer.Survives);
        List<string[]> table = [["Node", "Address", "State", isChosen ? "Recovery" : "ID"]];
        foreach (RecoveryPeer peer in Peers)
        {
            string state = peer.Condition switch
            {
                _ when peer.IsSelf => "this server",
                PeerCondition.Unreachable => "unreachable",
                PeerCondition.HasLeader => "has a leader",
                PeerCondition.Empty => "empty",
                PeerCondition.OtherServer or PeerCondition.OtherServerHasLeader => "another server",
                _ => "running",
            };
            string fate = peer.Survives ? "keep" : "REMOVE";
            table.Add([peer.Name, peer.Address, state, isChosen ? fate : IdOf(peer.Server)]);
        }

        string term = Phrases.Number((long)Stored.LastEntry.Term.Value);
        return $"{Columns.Format(table)}\n\nThis server's log ends at index {Last} in term {term}.";
    }

    /// <summary>What the user gives up, and what else deserves a second thought.</summary>
    public string DescribeLosses()
    {
        List<string> lines = ["The recovery cannot be undone:"];
        if (NamesOf(static peer => !peer.Survives) is { Length: > 0 } removed)
        {
            lines.Add($"- It removes {removed}. Never start a removed server with its old data.");
        }

        lines.Add($"- Writes after index {Last} are lost, even acknowledged ones, unless another survivor has them.");
        if (Stored.Committed < Stored.LastEntry.Index)
        {
            string entries = Phrases.Count((long)(Stored.LastEntry.Index.Value - Stored.Committed.Value), "log entry", "log entries");
            lines.Add($"- Up to {entries} will take effect although the writer may have got an error.");
        }

        // Each survivor takes its whole log as committed, so it refuses a leader whose log ends before its own.
        if (Survivors.Count() > 1)
        {
            lines.Add("Each survivor's log must end at the same index and term, or they may refuse each other. If they do not,");
            lines.Add("keep only the survivor with the highest term and then index, and add the others again with empty data directories.");
        }

        int voters = Peers.Count(static peer => peer.Server.IsVoter);
        if (Peers.Count(static peer => peer is { Survives: true, Server.IsVoter: true }) > voters / 2)
        {
            lines.Add("The survivors are a majority. Unless their addresses have changed, just start them instead.");
        }

        lines.AddRange(Peers
            .Where(static peer => peer is { Survives: true, Condition: PeerCondition.RunsWithoutLeader })
            .Select(static peer => $"{peer.Name} is running. Unless it has been recovered already, stop it before you start this server."));
        return string.Join('\n', lines);
    }

    /// <summary>
    /// The content of <c>peers.json</c>. All survivors vote and are ordered by ID, so each survivor's data gives the same file.
    /// </summary>
    public string ToPeersFile() => GoJsonText.Of(
        json =>
        {
            json.BeginArray();
            foreach (RecoveryPeer peer in Survivors.OrderBy(static peer => IdOf(peer.Server), StringComparer.Ordinal))
            {
                json.BeginObject();
                json.Name("id"u8);
                json.String(IdOf(peer.Server));
                json.Name("address"u8);
                json.String(peer.Address);
                json.Name("non_voter"u8);
                json.Bool(false);
                json.EndObject();
            }

            json.EndArray();
        },
        indent: "  ") + "\n";

    private IEnumerable<RecoveryPeer> Survivors => Peers.Where(static peer => peer.Survives);

    private string Last => Phrases.Number((long)Stored.LastEntry.Index.Value);

    private string NamesOf(Func<RecoveryPeer, bool> matches) => string.Join(", ", Peers.Where(matches).Select(static peer => peer.Name));

    private static string IdOf(RaftServer server) => server.Id.Value!;

    private static bool Is(string given, string known) => string.Equals(given, known, StringComparison.OrdinalIgnoreCase);

    private static int IndexOf(string survivor, List<RecoveryPeer> peers)
    {
        int at = peers.FindIndex(peer => Is(survivor, peer.Name) || Is(survivor, IdOf(peer.Server)) || Is(survivor, peer.Server.Address));
        if (at < 0)
        {
            string known = string.Join(", ", peers.Select(static peer => peer.Name));
            throw new CommandFailedException($"\"{survivor}\" is not a server of this cluster. Its servers are: {known}");
        }

        return peers[at].Survives ? throw new CommandFailedException($"{peers[at].Name} is named twice.") : at;
    }

    private static string ParseAddress(string text)
    {
        // The parser also accepts short and octal IPv4 forms, which would turn a typing error into another machine's address.
        if (IPEndPoint.TryParse(text, out IPEndPoint? parsed)
            && parsed.Port > 0
            && !parsed.Address.Equals(IPAddress.Any)
            && !parsed.Address.Equals(IPAddress.IPv6Any)
            && (parsed.AddressFamily == AddressFamily.InterNetworkV6 || parsed.ToString() == text))
        {
            return parsed.ToString();
        }

        throw new CommandFailedException($"\"{text}\" is not an IP address with a port, such as 10.0.0.1:8300.");
    }
}
