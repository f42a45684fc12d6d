using K8sConsul.Cli.Hints;
using K8sConsul.Go;

namespace K8sConsul.Cli;

/// <summary>Ends a command, which prints the message and exits with its failure code.</summary>
internal sealed class CommandFailedException(string message, Exception? inner = null) : UserErrorException(message, inner)
{
    /// <summary>For a command with several connections, the flags of the one that failed.</summary>
    public ConnectionFlags? Flags { get; init; }
}
