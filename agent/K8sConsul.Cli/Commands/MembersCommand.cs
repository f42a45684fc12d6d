using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands;

internal sealed class MembersCommand : ClientCommand
{
    private const string AnyStatus = ".*";

    private readonly Flag<bool> _detailed;
    private readonly Flag<string> _filter;
    private readonly Flag<string> _segment;
    private readonly Flag<string> _status;
    private readonly Flag<bool> _wan;

    public MembersCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        AddFormatFlag();
        _detailed = Flags.Bool("detailed", "Show all tags of each member. The tag release is its own release, and build the API level.");
        _filter = Flags.String("filter", "Only members that match this filter expression.");
        _segment = Flags.String("segment", "Only members of this network segment (Consul Enterprise).", AgentApi.AllSegments);
        _status = Flags.String("status", "Only members whose status matches this regular expression.", AnyStatus);
        _wan = Flags.Bool("wan", "The servers of all datacenters. Only servers know them.");
    }

    protected override string UsageText => """
        Usage: consul members [options]

          Lists the members of the cluster as the agent knows them. The exit code is 2
          if no member is listed.

              $ consul members -status=failed

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        // The default matches everything, and need not load the regular expressions.
        GoRegex? wanted = null;
        if (_status.Value != AnyStatus && !GoRegex.TryCompile(_status.Value, out wanted, out string? error))
        {
            return Fail($"Failed to compile status regexp: {error}");
        }

        using ConsulClient? client = TryConnect();
        ConsulRequest<List<AgentMember>?> request = AgentApi.Members(_segment.Value, _wan.Value, _filter.Value);
        if (client is null || !TrySend(client, request, "Error retrieving members", out List<AgentMember>? members))
        {
            return ExitCode.Failure;
        }

        List<MemberRow> rows = [];
        foreach (AgentMember member in members ?? [])
        {
            var row = new MemberRow(member, allSegments: _segment.Value == AgentApi.AllSegments);
            if (wanted?.IsMatch(row.Status) != false)
            {
                rows.Add(row);
            }
        }

        // An agent is always a member of its own pool.
        if (members is [] && _filter.Value.Length == 0)
        {
            Terminal.Error("ACLs hide all members. Use a token with node:read.");
        }

        rows.Sort(MemberRow.Compare);
        if (WantsJson)
        {
            PrintJson(rows.ConvertAll(static row => row.Member), ConsulJsonContext.Default.ListAgentMember);
        }
        else if (rows.Count > 0)
        {
            Terminal.Print(Columns.Format(_detailed.Value ? MemberRow.DetailedTable(rows) : MemberRow.Table(rows)));
        }

        return rows.Count == 0 ? ExitCode.NothingFound : ExitCode.Success;
    }
}
