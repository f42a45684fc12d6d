using System.Globalization;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Operator;

internal sealed class RaftListPeersCommand(Terminal terminal) : OperatorCommand(terminal)
{
    protected override string UsageText => """
        Usage: consul operator raft list-peers [options]

          Lists the peers of Raft's current configuration.

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        const string Failed = "Error getting peers: Failed to retrieve raft configuration";
        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, OperatorApi.RaftConfiguration(Http.Query), Failed, out RaftConfiguration configuration))
        {
            return ExitCode.Failure;
        }

        bool hasIndexes = configuration.Servers.Exists(static server => server.LastIndex is not null);
        ulong leaderIndex = configuration.Servers.Find(static server => server.Leader)?.LastIndex ?? 0;
        string[] progress = hasIndexes ? ["Commit Index", "Trails Leader By"] : [];
        List<string[]> table = [["Node", "ID", "Address", "State", "Voter", "RaftProtocol", .. progress]];
        foreach (RaftServer server in configuration.Servers)
        {
            string protocol = server.ProtocolVersion.Length == 0 ? "<=1" : server.ProtocolVersion;
            string state = server.Leader ? "leader" : "follower";
            progress = hasIndexes ? Progress(server, leaderIndex) : [];
            table.Add([server.Node, server.ID, server.Address, state, Text(server.Voter), protocol, .. progress]);
        }

        Terminal.Print(Columns.Format(table));
        return ExitCode.Success;
    }

    private static string[] Progress(RaftServer server, ulong leaderIndex)
    {
        // The servers are not asked at the same instant, so that a follower can seem to be ahead.
        ulong index = server.LastIndex ?? 0;
        ulong lag = leaderIndex - Math.Min(index, leaderIndex);
        string trails = server.Leader ? "-"
            : index == 0 || leaderIndex == 0 ? "unknown"
            : lag == 1 ? "1 commit"
            : string.Create(CultureInfo.InvariantCulture, $"{lag} commits");
        return [index.ToString(CultureInfo.InvariantCulture), trails];
    }
}
