using K8sConsul.Go;

namespace K8sConsul.Mesh;

/// <summary>The input cannot be decoded as the expected record. The message is meant for the sender.</summary>
public sealed class MeshFormatException(string message, Exception? inner = null) : UserErrorException(message, inner);
