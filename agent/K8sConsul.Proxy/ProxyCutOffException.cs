namespace K8sConsul.Proxy;

/// <summary>A proxy with <see cref="ProxyOptions.ExitsWhenCutOff"/> has no configuration, no token or no valid certificate.</summary>
public sealed class ProxyCutOffException(string message) : Exception(message);
