namespace K8sConsul.Cli.Commands.ConnectCa;

/// <summary>The commands below <c>connect ca</c>, for <see cref="CommandTable"/>.</summary>
internal static class ConnectCaCommands
{
    private const string Usage = """
        Usage: consul connect ca <subcommand> [options] [args]

          Reads and changes the configuration of the service mesh's CA.

              $ consul connect ca get-config > ca.json
              $ consul connect ca set-config -config-file ca.json

        """;

    public static IReadOnlyList<KeyValuePair<string, string>> Entries =>
    [
        new("connect ca", "Configure the CA of the service mesh"),
        new("connect ca get-config", "Show the configuration of the CA"),
        new("connect ca set-config", "Change the configuration of the CA"),
    ];

    public static Command? Create(string name, Terminal terminal) => name switch
    {
        "connect ca" => new CommandGroup(terminal, Usage),
        "connect ca get-config" => new CaGetConfigCommand(terminal),
        "connect ca set-config" => new CaSetConfigCommand(terminal),
        _ => null,
    };
}
