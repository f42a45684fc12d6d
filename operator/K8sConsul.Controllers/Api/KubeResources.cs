using k8s.Models;

namespace K8sConsul.Controllers.Api;

/// <summary>The kinds of Kubernetes' own that operator and registrator work with.</summary>
public static class KubeResources
{
    public static KubeResource<V1Pod> Pods { get; } = new("", "v1", "pods", "Pod");

    public static KubeResource<V1Service> Services { get; } = new("", "v1", "services", "Service");

    public static KubeResource<V1EndpointSlice> EndpointSlices { get; } = new("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice");

    public static KubeResource<V1ConfigMap> ConfigMaps { get; } = new("", "v1", "configmaps", "ConfigMap");

    public static KubeResource<V1Secret> Secrets { get; } = new("", "v1", "secrets", "Secret");

    public static KubeResource<V1ServiceAccount> ServiceAccounts { get; } = new("", "v1", "serviceaccounts", "ServiceAccount");

    public static KubeResource<V1PersistentVolumeClaim> PersistentVolumeClaims { get; } =
        new("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim");

    public static KubeResource<V1Node> Nodes { get; } = new("", "v1", "nodes", "Node", Namespaced: false);

    public static KubeResource<V1Namespace> Namespaces { get; } = new("", "v1", "namespaces", "Namespace", Namespaced: false);

    public static KubeResource<Corev1Event> Events { get; } = new("", "v1", "events", "Event");

    public static KubeResource<V1StatefulSet> StatefulSets { get; } = new("apps", "v1", "statefulsets", "StatefulSet");

    public static KubeResource<V1Deployment> Deployments { get; } = new("apps", "v1", "deployments", "Deployment");

    public static KubeResource<V1DaemonSet> DaemonSets { get; } = new("apps", "v1", "daemonsets", "DaemonSet");

    public static KubeResource<V1Job> Jobs { get; } = new("batch", "v1", "jobs", "Job");

    public static KubeResource<V1PodDisruptionBudget> PodDisruptionBudgets { get; } =
        new("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget");

    public static KubeResource<V1Role> Roles { get; } = new("rbac.authorization.k8s.io", "v1", "roles", "Role");

    public static KubeResource<V1RoleBinding> RoleBindings { get; } = new("rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding");

    public static KubeResource<V1ClusterRole> ClusterRoles { get; } =
        new("rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole", Namespaced: false);

    public static KubeResource<V1ClusterRoleBinding> ClusterRoleBindings { get; } =
        new("rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding", Namespaced: false);

    public static KubeResource<V1Lease> Leases { get; } = new("coordination.k8s.io", "v1", "leases", "Lease");
}
