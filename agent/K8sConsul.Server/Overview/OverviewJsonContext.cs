using System.Text.Json.Serialization;
using K8sConsul.Api.Json;

namespace K8sConsul.Server.Overview;

/// <summary>The JSON of <c>/v1/operator/cluster</c>. Unknown fields are skipped, and computed properties are left out.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, IgnoreReadOnlyProperties = true, Converters = [typeof(MillisecondTimeConverter)])]
[JsonSerializable(typeof(ClusterOverview))]
public sealed partial class OverviewJsonContext : JsonSerializerContext;
