using System.Globalization;
using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Operator;

/// <summary>Of Consul 1.15 and later.</summary>
internal sealed class UsageInstancesCommand : OperatorCommand
{
    private readonly Flag<bool> _allDatacenters;
    private readonly Flag<bool> _onlyBillable;
    private readonly Flag<bool> _onlyConnect;

    public UsageInstancesCommand(Terminal terminal)
        : base(terminal)
    {
        AddFormatFlag();
        _allDatacenters = Flags.Bool("all-datacenters", "Ask all datacenters.");
        _onlyBillable = Flags.Bool("billable", "Leave out nodes and the service mesh.");
        _onlyConnect = Flags.Bool("connect", "Show the service mesh alone.");
    }

    protected override string UsageText => """
        Usage: consul operator usage instances [options]

          Shows how many nodes, services and instances are registered. Billable
          instances exclude the servers, and the proxies and gateways of the mesh.

              $ consul operator usage instances

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_onlyBillable.Value && _onlyConnect.Value)
        {
            return Fail("Cannot specify both -billable and -connect flags");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, OperatorApi.Usage(_allDatacenters.Value, Http.Query), "Error fetching usage information", out OperatorUsage usage))
        {
            return ExitCode.Failure;
        }

        if (WantsJson)
        {
            return PrintJson(usage, ConsulJsonContext.Default.OperatorUsage);
        }

        KeyValuePair<string, ServiceUsage>[] datacenters = [.. usage.Usage.OrderBy(static entry => entry.Key, StringComparer.Ordinal)];
        var parts = new List<string>();
        if (!_onlyConnect.Value)
        {
            parts.Add(Totals(datacenters));
            parts.Add("Billable Services\n" + Billable(datacenters));
        }

        if (!_onlyConnect.Value && !_onlyBillable.Value)
        {
            parts.Add("Nodes\n" + Nodes(datacenters));
        }

        if (!_onlyBillable.Value)
        {
            parts.Add("Connect Services\n" + Connect(datacenters));
        }

        Terminal.Print(string.Join("\n\n", parts));
        return ExitCode.Success;
    }

    private static string Totals(KeyValuePair<string, ServiceUsage>[] datacenters)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"Billable Service Instances Total: {datacenters.Sum(static dc => dc.Value.BillableServiceInstances)}");
        foreach ((string name, ServiceUsage usage) in datacenters)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n{name} Billable Service Instances: {usage.BillableServiceInstances}");
        }

        return text.ToString();
    }

    private string Billable(KeyValuePair<string, ServiceUsage>[] datacenters) => Table(
        ["Services", "Service instances"],
        datacenters.Select(static dc => (dc.Key, new[] { Text(dc.Value.Services), Text(dc.Value.BillableServiceInstances) })),
        [Text(datacenters.Sum(static dc => dc.Value.Services)), Text(datacenters.Sum(static dc => dc.Value.BillableServiceInstances))]);

    private string Connect(KeyValuePair<string, ServiceUsage>[] datacenters) => Table(
        ["Type", "Service instances"],
        datacenters.SelectMany(static dc => dc.Value.ConnectServiceInstances
            .OrderBy(static entry => entry.Key, StringComparer.Ordinal)
            .Select(entry => (dc.Key, new[] { entry.Key, Text(entry.Value) }))),
        [string.Empty, Text(datacenters.Sum(static dc => dc.Value.ConnectServiceInstances.Values.Sum()))]);

    /// <summary>The only table that names the datacenter when there is but one.</summary>
    private static string Nodes(KeyValuePair<string, ServiceUsage>[] datacenters) => Aligned(
        ["Datacenter\tCount", .. datacenters.Select(static dc => $"{dc.Key}\t{Text(dc.Value.Nodes)}"), "\t", $"Total\t{Text(datacenters.Sum(static dc => dc.Value.Nodes))}"]);

    /// <param name="total">Shown below the rows of all datacenters.</param>
    private string Table(string[] head, IEnumerable<(string Datacenter, string[] Cells)> rows, string[] total)
    {
        return Aligned(_allDatacenters.Value
            ? [Line(["Datacenter", .. head]), .. rows.Select(static row => Line([row.Datacenter, .. row.Cells])), Line(["", .. head.Select(static _ => "")]), Line(["Total", .. total])]
            : [Line(head), .. rows.Select(static row => Line(row.Cells))]);
    }

    private static string Aligned(IEnumerable<string> lines) =>
        string.Join('\n', TabWriter.Format(string.Join('\n', lines)).Split('\n').Select(static line => line.TrimEnd()));

    private static string Line(IEnumerable<string> cells) => string.Join('\t', cells);

    private static string Text(int count) => count.ToString(CultureInfo.InvariantCulture);
}
