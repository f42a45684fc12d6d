using K8sConsul.Go;

namespace K8sConsul.Cli;

/// <summary>Ends a command, which prints the message and exits with its failure code.</summary>
internal sealed class CommandFailedException(string message, Exception? inner = null) : UserErrorException(message, inner);
