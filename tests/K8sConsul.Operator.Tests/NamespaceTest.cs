using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests;

/// <summary>Gives each test its own namespace of the shared API server.</summary>
public abstract class NamespaceTest : IAsyncLifetime
{
    protected KubeApiServer Server { get; private set; } = null!;

    protected KubeApi Api { get; private set; } = null!;

    protected string Namespace { get; } = "ns-" + Guid.NewGuid().ToString("N")[..8];

    public virtual async ValueTask InitializeAsync()
    {
        Server = await KubeApiServer.SharedAsync();
        Api = KubeApi.Connect(OperatorIdentity.Name, Server.Kubeconfig, TimeProvider.System);
        await Api.CreateAsync(KubeResources.Namespaces, new V1Namespace { Metadata = new() { Name = Namespace } }, default);
    }

    public virtual ValueTask DisposeAsync()
    {
        Api?.Dispose();
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    protected V1ObjectMeta Named(string name) => new() { Name = name, NamespaceProperty = Namespace };

    protected async Task<T> GetAsync<T>(KubeResource<T> resource, string name)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        await Api.GetAsync(resource, Namespace, name, default) ?? throw new InvalidOperationException($"no {resource.Kind} {name}");

    protected async Task<IReadOnlyList<T>> ListAsync<T>(KubeResource<T> resource)
        where T : class, IKubernetesObject<V1ObjectMeta> => (await Api.ListAsync(resource, Namespace, Selection.All, default)).Items;

    protected Task<T> PatchAsync<T>(KubeResource<T> resource, string name, string part, string json)
        where T : class, IKubernetesObject<V1ObjectMeta> => Api.MergeAsync(
            resource, Namespace, name, new JsonObject { [part] = JsonNode.Parse(json) }, default, part == "status" ? part : null);

    /// <summary>Does the work of a controller and a kubelet.</summary>
    protected async Task<V1Pod> CreatePodAsync(V1ObjectMeta metadata, V1PodStatus status, V1PodSpec? spec = null)
    {
        spec ??= new V1PodSpec { Containers = [new V1Container { Name = "main", Image = "image" }] };
        V1Pod pod = await Api.CreateAsync(KubeResources.Pods, new V1Pod { Metadata = metadata, Spec = spec }, default);
        pod.Status = status with { QosClass = pod.Status.QosClass };
        return await Api.ReplaceAsync(KubeResources.Pods, pod, default, "status");
    }

    /// <returns>The kubeconfig of a ServiceAccount that has no permissions outside of this namespace.</returns>
    protected async Task<string> NamespacedKubeconfigAsync()
    {
        await Api.CreateAsync(KubeResources.ServiceAccounts, new V1ServiceAccount { Metadata = Named("operator") }, default);
        await Server.KubectlAsync(
            "-n", Namespace, "create", "rolebinding", "operator", "--clusterrole=cluster-admin", $"--serviceaccount={Namespace}:operator");
        return await Server.KubeconfigOfAsync(Namespace, "operator");
    }
}
