using System.Text.Json.Serialization;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The JSON of <c>/v1/agent/status</c>. Unknown fields are skipped, and computed properties are left out.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(AgentReport))]
public sealed partial class AgentReportJsonContext : JsonSerializerContext;
