using System.Globalization;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Cli.Commands.Status;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Overview;

namespace K8sConsul.Cli.Commands.Operator;

internal sealed class RaftListPeersCommand : OperatorCommand
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(5);

    public RaftListPeersCommand(Terminal terminal)
        : base(terminal)
    {
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul operator raft list-peers [options]

          Lists the servers in the Raft configuration, with the state and the last log
          index of each. Without a leader, use -stale.

              $ consul operator raft list-peers -stale

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        const string Failed = "Error getting peers: Failed to retrieve raft configuration";
        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, OperatorApi.RaftConfiguration(Http.Query), Failed, out RaftConfiguration configuration))
        {
            return ExitCode.Failure;
        }

        List<OverviewServer> reports = configuration.Servers.Exists(static server => server.LastIndex == 0) ? AskServers(client) : [];
        List<PeerRow> rows = configuration.Servers.ConvertAll(
            server => PeerRow.Of(server, reports.Find(report => report.Id.Length > 0 && report.Id == server.ID)));
        if (WantsJson)
        {
            return PrintJson(json => Write(json, rows));
        }

        bool hasIndexes = configuration.Servers.Exists(static server => server.LastIndex is not null);
        ulong? leaderIndex = rows.Find(static row => row.IsLeader)?.LastIndex;
        string[] progress = hasIndexes ? ["Commit Index", "Trails Leader By"] : [];
        List<string[]> table = [["Node", "ID", "Address", "State", "Voter", "RaftProtocol", .. progress]];
        foreach (PeerRow row in rows)
        {
            RaftServer server = row.Server;
            string protocol = server.ProtocolVersion.Length == 0 ? "<=1" : server.ProtocolVersion;
            progress = hasIndexes ? [row.LastIndex?.ToString(CultureInfo.InvariantCulture) ?? "unknown", Trails(row, leaderIndex)] : [];
            table.Add([server.Node, server.ID, server.Address, row.State, Text(server.Voter), protocol, .. progress]);
        }

        Terminal.Print(Columns.Format(table));
        return ExitCode.Success;
    }

    /// <returns>Empty if that fails. The rows then say that the state is unknown.</returns>
    private List<OverviewServer> AskServers(ConsulClient client)
    {
        using var observer = new Observer(new HttpAgentReader(client), ReportTimeout, Terminal.Clock);
        return observer.ReadClusterAsync().GetAwaiter().GetResult().Value?.Servers ?? [];
    }

    private static string Trails(PeerRow row, ulong? leaderIndex)
    {
        if (row.IsLeader)
        {
            return "-";
        }

        if (row.LastIndex is not { } index || leaderIndex is not { } newest)
        {
            return "unknown";
        }

        // The servers are not asked at the same instant, so a follower can seem to be ahead.
        ulong lag = newest - Math.Min(index, newest);
        return lag == 1 ? "1 commit" : string.Create(CultureInfo.InvariantCulture, $"{lag} commits");
    }

    private static void Write(GoJsonWriter json, List<PeerRow> rows)
    {
        json.BeginArray();
        foreach (PeerRow row in rows)
        {
            json.BeginObject();
            json.Name("ID"u8);
            json.String(row.Server.ID);
            json.Name("Node"u8);
            json.String(row.Server.Node);
            json.Name("Address"u8);
            json.String(row.Server.Address);
            json.Name("State"u8);
            json.String(row.State);
            json.Name("Leader"u8);
            json.Bool(row.IsLeader);
            json.Name("ProtocolVersion"u8);
            json.String(row.Server.ProtocolVersion);
            json.Name("Voter"u8);
            json.Bool(row.Server.Voter);
            if (row.LastIndex is { } index)
            {
                json.Name("LastIndex"u8);
                json.Number(index);
            }

            json.EndObject();
        }

        json.EndArray();
    }
}
