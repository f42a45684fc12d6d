namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The part of the <see cref="CommandTable"/> below <c>consul migrate</c>.</summary>
internal static class MigrationCommands
{
    private const string Usage = """
        Usage: consul migrate <subcommand> [options]

          Moves a datacenter from HashiCorp's Consul to K8sConsul, or back. The state
          is copied to new servers. To move one machine at a time, the steps are
          "check", "switch" and "finish". To move all at once, "run" replaces "switch".

        """;

    public static IReadOnlyList<KeyValuePair<string, string>> Entries =>
    [
        new("migrate", "Move a datacenter from or to HashiCorp's Consul"),
        new("migrate check", "List what would not carry over"),
        new("migrate export", "Save a snapshot that Consul 1.8.7 can restore"),
        new("migrate finish", "List or remove nodes whose agents have not moved"),
        new("migrate run", "Copy the state to new servers and compare both sides"),
        new("migrate switch", "Hold writes, copy the state, and end or begin the relay"),
    ];

    public static Command? Create(string name, Terminal terminal) => name switch
    {
        "migrate" => new CommandGroup(terminal, Usage),
        "migrate check" => new MigrateCheckCommand(terminal),
        "migrate export" => new MigrateExportCommand(terminal),
        "migrate finish" => new MigrateFinishCommand(terminal),
        "migrate run" => new MigrateRunCommand(terminal),
        "migrate switch" => new MigrateSwitchCommand(terminal),
        _ => null,
    };
}
