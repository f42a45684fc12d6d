namespace K8sConsul.Outside;

/// <summary>An outside service gave no usable response. The message has only the reason, without the request, and is safe to log.</summary>
public sealed class OutsideException(string message) : Exception(message);
