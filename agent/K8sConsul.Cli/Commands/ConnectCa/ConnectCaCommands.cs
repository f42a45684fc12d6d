namespace K8sConsul.Cli.Commands.ConnectCa;

/// <summary>The commands below <c>connect ca</c>, for <see cref="CommandTable"/>.</summary>
internal static class ConnectCaCommands
{
    public static IReadOnlyList<KeyValuePair<string, string>> Entries => [];

    public static Command? Create(string name, Terminal terminal) => null;
}
