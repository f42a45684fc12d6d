using K8sConsul.Go;

namespace K8sConsul.Agent.Tls;

/// <summary>The files or settings of an endpoint cannot be used; the message is Consul's.</summary>
public sealed class TlsRefusedException(string message) : UserErrorException(message);
