using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

/// <summary>What servers and agents share: who may ask the Kubernetes API for what, and the Services that pods use.</summary>
public static class SharedObjects
{
    private const string RbacGroup = "rbac.authorization.k8s.io";

    /// <summary>The longest idle time that Kubernetes allows.</summary>
    private const int AffinitySecondsMax = 86_400;

    /// <summary>Agents find the servers by asking for their pods: this is all that they may ask for.</summary>
    public static IEnumerable<DesiredObject> Access(ClusterLayout layout)
    {
        (string Component, string Account)[] accounts = layout.Cluster.Spec.Agents.Enabled
            ? [("server", layout.ServersName), ("client", layout.AgentsName)]
            : [("server", layout.ServersName)];
        foreach ((string component, string account) in accounts)
        {
            yield return new DesiredObject<V1ServiceAccount>(
                KubeResources.ServiceAccounts, new V1ServiceAccount { Metadata = layout.Metadata(account, component) });
        }

        string name = layout.Name + "-discovery";
        yield return new DesiredObject<V1Role>(KubeResources.Roles, new V1Role
        {
            Metadata = layout.Metadata(name, "discovery"),
            Rules = [new V1PolicyRule { ApiGroups = [""], Resources = ["pods"], Verbs = ["list"] }],
        });
        yield return new DesiredObject<V1RoleBinding>(KubeResources.RoleBindings, new V1RoleBinding
        {
            Metadata = layout.Metadata(name, "discovery"),
            RoleRef = new V1RoleRef { ApiGroup = RbacGroup, Kind = "Role", Name = name },
            Subjects = [.. accounts.Select(account => Subject(layout, account.Account))],
        });
    }

    /// <summary>
    /// The registrator reads the pods of its node, which may be in any namespace. Nothing that belongs to a namespace can own objects of the whole
    /// cluster, so these go with the finalizer.
    /// </summary>
    public static IEnumerable<DesiredObject> RegistratorAccess(ClusterLayout layout) =>
        layout.Platform.Namespaces?.SelectMany(watched => RegistratorRole(layout, watched)) ?? RegistratorClusterRole(layout);

    private static IEnumerable<DesiredObject> RegistratorRole(ClusterLayout layout, string inNamespace)
    {
        V1ObjectMeta metadata = layout.OwnerlessMetadata(inNamespace, layout.RegistratorRoleName, "registrator");
        yield return new DesiredObject<V1Role>(KubeResources.Roles, new V1Role
        {
            Metadata = metadata,
            Rules =
            [
                new V1PolicyRule { ApiGroups = [""], Resources = ["pods"], Verbs = ["get", "list", "watch"] },
                new V1PolicyRule { ApiGroups = [""], Resources = ["namespaces"], Verbs = ["get"] },
                .. MeshRules(layout),
                .. ReadinessGateRules(layout),
                new V1PolicyRule { ApiGroups = [""], Resources = ["events"], Verbs = ["create", "patch"] },
            ],
        });
        yield return new DesiredObject<V1RoleBinding>(KubeResources.RoleBindings, new V1RoleBinding
        {
            Metadata = metadata,
            RoleRef = new V1RoleRef { ApiGroup = RbacGroup, Kind = "Role", Name = layout.RegistratorRoleName },
            Subjects = [Subject(layout, layout.AgentsName)],
        });
    }

    private static IEnumerable<DesiredObject> RegistratorClusterRole(ClusterLayout layout)
    {
        V1ObjectMeta metadata = layout.OwnerlessMetadata(inNamespace: null, layout.RegistratorRoleName, "registrator");
        yield return new DesiredObject<V1ClusterRole>(KubeResources.ClusterRoles, new V1ClusterRole
        {
            Metadata = metadata,
            Rules =
            [
                new V1PolicyRule { ApiGroups = [""], Resources = ["pods", "namespaces"], Verbs = ["get", "list", "watch"] },
                new V1PolicyRule { ApiGroups = [""], Resources = ["nodes"], Verbs = ["get"] },
                .. MeshRules(layout),
                .. ReadinessGateRules(layout),
                new V1PolicyRule { ApiGroups = [""], Resources = ["events"], Verbs = ["create", "patch"] },
            ],
        });
        yield return new DesiredObject<V1ClusterRoleBinding>(KubeResources.ClusterRoleBindings, new V1ClusterRoleBinding
        {
            Metadata = metadata,
            RoleRef = new V1RoleRef { ApiGroup = RbacGroup, Kind = "ClusterRole", Name = layout.RegistratorRoleName },
            Subjects = [Subject(layout, layout.AgentsName)],
        });
    }

    /// <summary>Cluster IPs become the virtual addresses of proxies.</summary>
    private static IEnumerable<V1PolicyRule> MeshRules(ClusterLayout layout) =>
        layout.Mesh is null ? [] : [new V1PolicyRule { ApiGroups = [""], Resources = ["services"], Verbs = ["list", "watch"] }];

    private static IEnumerable<V1PolicyRule> ReadinessGateRules(ClusterLayout layout) =>
        layout.Cluster.Spec.Registrator.ReadinessGate == true
            ? [new V1PolicyRule { ApiGroups = [""], Resources = ["pods/status"], Verbs = ["patch"] }]
            : [];

    /// <summary>Port 53 for names below the domain. Every agent answers for the whole datacenter, be it server or client.</summary>
    public static DesiredObject Dns(ClusterLayout layout)
    {
        DnsSpec dns = layout.Cluster.Spec.Dns;
        return new DesiredObject<V1Service>(KubeResources.Services, new V1Service
        {
            Metadata = layout.Metadata(layout.DnsName, "dns", dns.Annotations),
            Spec = new V1ServiceSpec
            {
                Type = dns.Type,
                ClusterIP = string.IsNullOrEmpty(dns.ClusterIP) ? null : dns.ClusterIP,
                Selector = layout.DnsSelector,
                Ports =
                [
                    new V1ServicePort { Name = "dns-tcp", Port = 53, TargetPort = "dns-tcp", Protocol = "TCP" },
                    new V1ServicePort { Name = "dns-udp", Port = 53, TargetPort = "dns-udp", Protocol = "UDP" },
                ],
            },
        });
    }

    /// <summary>The HTTP API. A pod keeps reaching the same agent, because only that one knows the checks it registered.</summary>
    public static DesiredObject Http(ClusterLayout layout) => new DesiredObject<V1Service>(KubeResources.Services, new V1Service
    {
        Metadata = layout.Metadata(layout.Name, "http"),
        Spec = new V1ServiceSpec
        {
            SessionAffinity = "ClientIP",
            SessionAffinityConfig = new V1SessionAffinityConfig { ClientIP = new V1ClientIPConfig { TimeoutSeconds = AffinitySecondsMax } },

            // A relaying server is not in the catalog, so it can neither register a service nor be the node of a session.
            Selector = layout.Cluster.Spec is { Migration: not null, Agents.Enabled: true }
                ? layout.SelectorLabels("client")
                : layout.DnsSelector,
            Ports =
            [
                .. ClusterCertificates.ApiPorts(layout.ServersTls)
                    .Select(port => new V1ServicePort { Name = port.Name, Port = port.Number, TargetPort = port.Name, Protocol = "TCP" }),
            ],
        },
    });

    private static Rbacv1Subject Subject(ClusterLayout layout, string account) =>
        new() { Kind = "ServiceAccount", Name = account, NamespaceProperty = layout.Namespace };
}
