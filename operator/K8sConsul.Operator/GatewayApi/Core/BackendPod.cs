using k8s;
using k8s.Models;
using K8sConsul.Controllers.Caching;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>A pod in the cache of the Gateway API, which has every pod of the cluster. Even an empty V1Pod is twice as large.</summary>
internal sealed class BackendPod : IKubernetesObject<V1ObjectMeta>
{
    private static readonly Interner<V1Pod> _workloads = new();

    private readonly string _name;
    private readonly string _version;

    public BackendPod(V1Pod pod)
    {
        _name = pod.Name();
        _version = pod.ResourceVersion();
        Uid = pod.Uid();
        Addresses = [.. BackendPods.AddressesOf(pod)];
        V1Pod workload = BackendPods.WorkloadOf(pod);
        Workload = _workloads.Share(BackendPods.KeyOf(workload), workload);
    }

    public string Uid { get; }

    /// <summary>None if the pod has ended.</summary>
    public string[] Addresses { get; }

    /// <summary>The result of <see cref="BackendPods.WorkloadOf"/>, which replicas share.</summary>
    public V1Pod Workload { get; }

    public string Namespace => Workload.Metadata.NamespaceProperty;

    string IKubernetesObject.ApiVersion
    {
        get => "v1";
        set => throw ReadOnly();
    }

    string IKubernetesObject.Kind
    {
        get => "Pod";
        set => throw ReadOnly();
    }

    V1ObjectMeta IMetadata<V1ObjectMeta>.Metadata
    {
        get => new() { NamespaceProperty = Namespace, Name = _name, Uid = Uid, ResourceVersion = _version };
        set => throw ReadOnly();
    }

    /// <summary>True for most changes of a pod's status. False does not prove a difference.</summary>
    public bool IsLike(BackendPod other) =>
        Uid == other.Uid && ReferenceEquals(Workload, other.Workload) && Addresses.SequenceEqual(other.Addresses, StringComparer.Ordinal);

    private static NotSupportedException ReadOnly() => new("a cached pod cannot be changed");
}
