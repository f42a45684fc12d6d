namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Ends a migration command with a message for the user.</summary>
internal sealed class MigrationException(string message, Exception? inner = null) : Exception(message, inner);
