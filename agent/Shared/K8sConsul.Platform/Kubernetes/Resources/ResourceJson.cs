using System.Text.Json.Serialization;

namespace K8sConsul.Kubernetes.Resources;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ResourceList<Pod>))]
[JsonSerializable(typeof(ResourceList<ConfigMap>))]
[JsonSerializable(typeof(Secret))]
[JsonSerializable(typeof(Status))]
[JsonSerializable(typeof(WatchEvent))]
internal sealed partial class ResourceJson : JsonSerializerContext;
