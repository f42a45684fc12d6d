using System.Text.RegularExpressions;
using K8sConsul.Cli.Commands.Config;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Troubleshoot;

internal sealed partial class TroubleshootUpstreamCommand : MeshCommand
{
    private const string NotChecked = """
        Not checked: calls of the last 15 seconds, which may not be reported yet. If they fail, read the response's
        Proxy-Status header and the logs of both proxies, and run `consul connect proxy status` beside each.
        """;

    public TroubleshootUpstreamCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        AddFormatFlag();
    }

    protected override int FailureCode => 2;

    protected override string UsageText => """
        Usage: consul troubleshoot upstream [options] SRC DST

          Checks what a call from SRC to DST in the service mesh needs: registrations,
          the upstream, the discovery chain, gateways, health, intentions and protocols.
          It also shows the failures that the proxies of both have reported in the last
          minute. It ends with the first thing to fix. It makes no call itself.

              $ consul troubleshoot upstream web api

          The exit code is 0 if calls can work, 1 if a check fails, and 2 for an error.

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        Require(
            arguments is [not ("" or MeshNames.Wildcard), not ("" or MeshNames.Wildcard)],
            "Error: command requires exactly two service names: src and dst");
        List<Finding> findings = [];
        try
        {
            var reader = new MeshReader(client, Http.Query, Http.Datacenter);
            var caller = new CallerCheck(reader, arguments[0], arguments[1]);
            findings.AddRange(caller.Run());
            DiscoveryChain chain = reader.Chain(caller.Definition);
            findings.AddRange(new ChainCheck(reader, arguments[0], chain).Run(caller.IsImplicit));
            findings.AddRange(new ReportCheck(reader, arguments[0], chain).Run());
        }
        catch (Exception failure) when (failure is ConsulException or MeshFormatException)
        {
            PrintFindings(findings);
            throw new CommandFailedException($"Error checking the upstream: {failure.Message}");
        }

        PrintFindings(findings);
        Finding worst = findings.MaxBy(static finding => finding.Severity)!;
        if (!WantsJson)
        {
            Terminal.Print("\n" + Conclusion(worst));
        }

        return worst.Severity == Severity.Failure ? ExitCode.Failure : ExitCode.Success;
    }

    private static string Conclusion(Finding worst) => worst.Severity switch
    {
        Severity.Ok => $"Nothing to fix in the catalog.\n{NotChecked}",
        Severity.Warning => EscapedText.Of($"Calls can work. First thing to check: {worst.Text}\n{worst.Fix}\n") + NotChecked,
        _ => EscapedText.Of($"First thing to fix: {worst.Text}\n{worst.Fix}"),
    };

    private static void WriteJson(GoJsonWriter json, List<Finding> findings)
    {
        json.BeginArray();
        foreach (Finding finding in findings)
        {
            json.BeginObject();
            json.Name("Severity"u8);
            json.String(finding.Severity.ToString());
            json.Name("Subject"u8);
            json.String(finding.Subject);
            json.Name("Text"u8);
            json.String(finding.Text);
            json.Name("Fix"u8);
            json.String(finding.Fix);
            json.EndObject();
        }

        json.EndArray();
    }

    private static string LabelOf(Severity severity) => severity switch
    {
        Severity.Ok => "ok",
        Severity.Warning => "WARN",
        _ => "FAIL",
    };

    [GeneratedRegex("^((?<good>ok)|(?<warning>WARN)|(?<bad>FAIL))(?= )", RegexOptions.Multiline | RegexOptions.ExplicitCapture, -1)]
    private static partial Regex Labels();

    private void PrintFindings(List<Finding> findings)
    {
        if (WantsJson)
        {
            PrintJson(json => WriteJson(json, findings));
        }
        else if (findings.Count > 0)
        {
            string table = Columns.Format([.. findings.Select(static one => new[] { LabelOf(one.Severity), one.Subject, one.Text })]);
            Terminal.Print(table, Labels());
        }
    }
}
