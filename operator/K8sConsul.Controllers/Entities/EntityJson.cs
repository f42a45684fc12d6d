using System.Text.Json.Serialization;
using k8s;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Entities;

/// <summary>How the custom resources are read and written without reflection. Their Kubernetes parts use the client package's own context.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ConsulCluster))]
[JsonSerializable(typeof(ConsulBackup))]
[JsonSerializable(typeof(ConsulRestore))]
[JsonSerializable(typeof(ConsulPolicy))]
[JsonSerializable(typeof(ConsulRole))]
[JsonSerializable(typeof(ConsulToken))]
[JsonSerializable(typeof(ConsulBinding))]
[JsonSerializable(typeof(ConsulKeys))]
[JsonSerializable(typeof(ConsulQuery))]
[JsonSerializable(typeof(ResourceStatus))]
[JsonSerializable(typeof(MeshResource))]
[JsonSerializable(typeof(List<SnapshotStatus>))]
[JsonSerializable(typeof(List<GatewayPortSpec>))]
public sealed partial class EntityJson : JsonSerializerContext
{
    /// <summary>For what is no Kubernetes object.</summary>
    public static EntityJson Plain { get; } = new(new System.Text.Json.JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });

    private static readonly Lazy<bool> s_registered = new(() =>
    {
        KubernetesJson.AddJsonOptions(options => options.TypeInfoResolverChain.Add(new EntityJson()));
        KubernetesJson.AddJsonOptions(options => options.TypeInfoResolverChain.Add(new GatewayApiJson()));
        return true;
    });

    /// <summary>Tells the client package of these types. Every program calls it before its first request; more calls change nothing.</summary>
    /// <returns>True.</returns>
    public static bool Register() => s_registered.Value;
}
