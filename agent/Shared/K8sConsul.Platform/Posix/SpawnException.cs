namespace K8sConsul.Posix;

/// <summary>A program did not start, or exceeded a limit. An example is <c>fork/exec /x: no such file or directory</c>.</summary>
public sealed class SpawnException(string message) : Exception(message);
