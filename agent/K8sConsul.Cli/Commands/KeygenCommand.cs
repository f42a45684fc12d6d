using System.Security.Cryptography;

namespace K8sConsul.Cli.Commands;

internal sealed class KeygenCommand(Terminal terminal) : Command(terminal)
{
    /// <summary>AES-256.</summary>
    private const int KeyBytes = 32;

    protected override string UsageText => """
        Usage: consul keygen

          Prints a new gossip encryption key, for the agent's "encrypt" setting.

              $ consul keygen

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        Terminal.Print(Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes)));
        return ExitCode.Success;
    }
}
