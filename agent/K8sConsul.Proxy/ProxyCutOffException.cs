namespace K8sConsul.Proxy;

/// <summary>A proxy with <see cref="ProxyOptions.ExitsWhenCutOff"/> has lost its token, or its certificate has expired.</summary>
public sealed class ProxyCutOffException(string message) : Exception(message);
