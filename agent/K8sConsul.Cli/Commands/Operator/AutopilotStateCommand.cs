using System.Globalization;
using System.Text;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Operator;

/// <summary>Of Consul 1.9 and later.</summary>
internal sealed class AutopilotStateCommand : OperatorCommand
{
    private readonly FormatFlag _format;

    public AutopilotStateCommand(Terminal terminal)
        : base(terminal)
    {
        _format = new FormatFlag(Flags);
    }

    protected override string UsageText => """
        Usage: consul operator autopilot state [options]

          Shows the health, role and release of each server. This needs a leader;
          "consul status" does not.

              $ consul operator autopilot state

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_format.Mistake is { } mistake)
        {
            return Fail(mistake);
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, OperatorApi.State(Http.Query), "Error querying Autopilot state", out AutopilotState state))
        {
            return ExitCode.Failure;
        }

        Terminal.Print(_format.IsJson ? GoJsonText.Of(state, ConsulJsonContext.Default.AutopilotState) : Format(state), _format.IsJson);
        return ExitCode.Success;
    }

    private static string Format(AutopilotState state)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"Healthy:                      {Text(state.Healthy)}\n");
        text.Append(CultureInfo.InvariantCulture, $"Failure Tolerance:            {state.FailureTolerance}\n");
        text.Append(CultureInfo.InvariantCulture, $"Optimistic Failure Tolerance: {state.OptimisticFailureTolerance}\n");
        text.Append(CultureInfo.InvariantCulture, $"Leader:                       {state.Leader}\n");
        text.Append("Voters:\n");
        foreach (string voter in state.Voters)
        {
            text.Append(CultureInfo.InvariantCulture, $"   {voter}\n");
        }

        text.Append("Servers:\n");
        foreach (AutopilotServerState server in state.Servers.Values.OrderBy(server => server.ID, StringComparer.Ordinal))
        {
            Append(text, server);
        }

        return text.ToString().TrimEnd('\n');
    }

    private static void Append(StringBuilder text, AutopilotServerState server)
    {
        text.Append(CultureInfo.InvariantCulture, $"   {server.ID}\n");
        foreach ((string label, string value) in (ReadOnlySpan<(string, string)>)
        [
            ("Name:", server.Name),
            ("Address:", server.Address),
            ("Version:", server.Version),
            ("Release:", ReleaseText.Of(server.Release)),
            ("Status:", server.Status),
            ("Node Type:", server.NodeType),
            ("Node Status:", server.NodeStatus),
            ("Healthy:", Text(server.Healthy)),
            ("Last Contact:", server.LastContact),
            ("Last Term:", server.LastTerm.ToString(CultureInfo.InvariantCulture)),
            ("Last Index:", server.LastIndex.ToString(CultureInfo.InvariantCulture)),
        ])
        {
            text.Append(CultureInfo.InvariantCulture, $"      {label,-17}{PrintableText.Line(value)}\n");
        }

        if (server.Meta is { Count: > 0 } meta)
        {
            text.Append("      Meta\n");
            foreach ((string key, string value) in meta.OrderBy(entry => entry.Key, StringComparer.Ordinal))
            {
                text.Append(CultureInfo.InvariantCulture, $"         {GoText.Quote(key)}: {GoText.Quote(value)}\n");
            }
        }
    }
}
