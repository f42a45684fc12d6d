namespace K8sConsul.Agent.Configuration.Schema;

/// <summary>A key that the schema lacks.</summary>
/// <param name="Path">With its sections, as it is spelled.</param>
/// <param name="Place">Follows the error: the line, and the key that may be meant.</param>
internal sealed record UnknownKey(string Path, string Place);
