using System.Globalization;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Kv.History;

internal sealed class RetentionListCommand : KeyCommand
{
    public RetentionListCommand(Terminal terminal)
        : base(terminal)
    {
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul kv retention list [options] [PREFIX]

          Lists the retention rules, and the memory that their versions use. With a
          prefix, it lists the rule that covers the prefix, and the rules below it.

              $ consul kv retention list

        """;

    protected override bool IsPrefix => true;

    protected override bool IsReadOnly => true;

    protected override bool ReportsPartialResults => true;

    protected override string FailedText => "Error listing the rules";

    protected override int Execute(ConsulClient client, string key)
    {
        List<KvRetentionEntry> rules = Read(client, KvHistoryApi.Rules(key, Http.Query));
        if (WantsJson)
        {
            return PrintJson(rules, KvHistoryJson.Default.ListKvRetentionEntry);
        }

        if (rules.Count == 0)
        {
            Terminal.Error(DescribeEmpty("retention rules", "There are no retention rules."));
            return ExitCode.Success;
        }

        Terminal.Print(Columns.Format([["Prefix", "Versions", "Max age", "Max bytes", "Used", "Description"], .. rules.Select(RowOf)]));
        return ExitCode.Success;
    }

    private static string[] RowOf(KvRetentionEntry rule)
    {
        string description = Cell.Whole(rule.Description);
        if (rule.Versions == 0)
        {
            return [Shown(rule.Prefix), "0", "-", "-", "-", description];
        }

        string versions = rule.Versions.ToString(CultureInfo.InvariantCulture);
        string age = rule.MaxAge == "0s" ? "no limit" : rule.MaxAge;
        return [Shown(rule.Prefix), versions, age, ByteSize.Format(rule.MaxBytes), ByteSize.Format(rule.Bytes), description];
    }
}
