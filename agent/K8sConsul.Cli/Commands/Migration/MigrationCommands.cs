namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The commands below <c>migrate</c>, for <see cref="CommandTable"/>.</summary>
internal static class MigrationCommands
{
    public static IReadOnlyList<KeyValuePair<string, string>> Entries => [];

    public static Command? Create(string name, Terminal terminal) => null;
}
