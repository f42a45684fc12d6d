namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>The commands that run and set up the proxy, for <see cref="CommandTable"/>.</summary>
internal static class ProxyCommands
{
    public static IReadOnlyList<KeyValuePair<string, string>> Entries => [];

    public static Command? Create(string name, Terminal terminal) => null;
}
