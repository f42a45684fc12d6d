namespace K8sConsul.Go;

/// <summary>
/// The base of exceptions that refuse a user's input or command. Like an error in Go, the message is complete, and is shown
/// without a stack trace.
/// </summary>
/// <remarks>
/// Broken invariants, I/O failures and malformed bytes from a peer do not derive from this type. Catch it only where every such
/// refusal gets the same treatment; otherwise catch the derived type.
/// </remarks>
public abstract class UserErrorException(string message, Exception? inner = null) : Exception(message, inner);
