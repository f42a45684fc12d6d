using System.Text.Json;
using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>The bodies of the routes for history and expiry. Metadata only, for the reason in <see cref="ConsulJsonContext"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.General, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(List<KvRetentionEntry>))]
[JsonSerializable(typeof(KvRetentionRequest))]
[JsonSerializable(typeof(KvHistoryPage))]
[JsonSerializable(typeof(KvPastPage))]
[JsonSerializable(typeof(KvTtlPage))]
[JsonSerializable(typeof(bool))]
internal sealed partial class KvHistoryJson : JsonSerializerContext;
