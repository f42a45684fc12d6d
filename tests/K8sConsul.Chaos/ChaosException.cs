namespace K8sConsul.Chaos;

/// <summary>The run cannot go on. Once the faults have begun, this is reported as a violation.</summary>
internal sealed class ChaosException(string message) : Exception(message);
