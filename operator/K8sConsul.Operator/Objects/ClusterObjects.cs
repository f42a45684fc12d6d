namespace K8sConsul.Operator.Objects;

/// <summary>Groups of objects that need no staging, each with whether the spec asks for it.</summary>
internal static class ClusterObjects
{
    public static IEnumerable<(DesiredObject Object, bool IsWanted)> ServiceAccounts(ClusterLayout layout) =>
        SharedObjects.Access(layout).Select(access => (access, true));

    public static IEnumerable<(DesiredObject Object, bool IsWanted)> RegistratorRbac(ClusterLayout layout) =>
        SharedObjects.RegistratorAccess(layout)
            .Select(rbac => (rbac, layout.Cluster.Spec is { Agents.Enabled: true, Registrator.Enabled: true }));

    public static IEnumerable<(DesiredObject Object, bool IsWanted)> Services(ClusterLayout layout) =>
    [
        (ServerObjects.Service(layout), true),
        (SharedObjects.Http(layout), true),
        (SharedObjects.Dns(layout), layout.Cluster.Spec.Dns.Enabled),
        (PeeringObjects.Service(layout), PeeringObjects.HasService(layout.Cluster.Spec)),
    ];
}
