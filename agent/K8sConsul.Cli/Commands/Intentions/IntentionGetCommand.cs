using System.Globalization;
using System.Text;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Intentions;

internal sealed class IntentionGetCommand(Terminal terminal) : IntentionCommand(terminal)
{
    private const string Rfc850 = "dddd, dd-MMM-yy HH:mm:ss 'UTC'";

    protected override string UsageText => """
        Usage: consul intention get [options] SRC DST
        Usage: consul intention get [options] ID

          Prints one intention. SRC and DST must match exactly; wildcards are not
          expanded.

              $ consul intention get web db

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        Intention intention = Get(client, arguments);
        string[][] rows =
        [
            ["Source:", SourceOf(intention)],
            ["Destination:", intention.DestinationName],
            .. Optional("Action:", intention.Action),
            .. intention.Permissions.Select(static string[] (permission, i) =>
                [$"Permissions[{i}]:", Encoding.UTF8.GetString(MeshJson.Serialize(permission))]),
            .. Optional("ID:", intention.Id),
            .. Optional("Description:", intention.Description),
            .. intention.Meta.Select(static string[] (pair) => [$"Meta[{pair.Key}]:", pair.Value]),
            .. Optional("Created At:", intention.CreatedAt?.UtcDateTime.ToString(Rfc850, CultureInfo.InvariantCulture)),
        ];
        Terminal.Print(Columns.Format(rows));
        return ExitCode.Success;
    }

    private static string[][] Optional(string label, string? value) => string.IsNullOrEmpty(value) ? [] : [[label, value]];
}
