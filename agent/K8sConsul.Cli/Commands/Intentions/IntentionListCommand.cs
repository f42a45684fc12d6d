using System.Text.Json;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Intentions;

internal sealed class IntentionListCommand : IntentionCommand
{
    public IntentionListCommand(Terminal terminal)
        : base(terminal)
    {
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul intention list [options]

          Prints all intentions by precedence. The action is "L7" for an intention
          with HTTP permissions. The exit code is 2 if there are no intentions.

              $ consul intention list

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        const string Failed = "Failed to retrieve the intentions list";
        List<JsonElement> found = Attempt(Failed, () => Read(client, IntentionApi.List(Http.Query)));
        if (WantsJson)
        {
            PrintJson(found, ConsulJsonContext.Default.ListJsonElement);
            return found.Count == 0 ? ExitCode.NothingFound : ExitCode.Success;
        }

        List<Intention> intentions = Attempt(Failed, () => found.ConvertAll(Decode));
        if (intentions.Count == 0)
        {
            Terminal.Error(DescribeEmpty("intentions", "There are no intentions."));
            return ExitCode.NothingFound;
        }

        Terminal.Print(Columns.Format([["ID", "Source", "Action", "Destination", "Precedence"], .. intentions.Select(Row)]));
        return ExitCode.Success;
    }

    private static string[] Row(Intention intention)
    {
        string action = intention.Permissions.Count > 0 ? "L7" : intention.Action;
        return [intention.Id, SourceOf(intention), action, intention.DestinationName, $"{intention.Precedence}"];
    }
}
