using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>The one MutatingWebhookConfiguration of an installation. Its name is fixed, so RBAC can be limited to it. Pure.</summary>
internal static class WebhookConfiguration
{
    private const string NamespaceLabel = "kubernetes.io/metadata.name";

    public static KubeResource<V1MutatingWebhookConfiguration> Resource { get; } =
        new("admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration", Namespaced: false);

    public static string NameOf(string operatorNamespace) => "k8sconsul-" + operatorNamespace;

    public static bool Injects(ConsulCluster cluster) => cluster is { Spec.Mesh.Enabled: true, Metadata.DeletionTimestamp: null };

    /// <returns>The namespaces of these meshes that the operator watches; null for all.</returns>
    public static IReadOnlyList<string>? NamespacesOf(IReadOnlyList<MeshIdentities> meshes, Platform platform) =>
        (platform.Namespaces ?? (meshes.Any(mesh => mesh.Namespaces is null) ? null : meshes.SelectMany(mesh => mesh.Namespaces!)))
            ?.Where(name => meshes.Any(mesh => mesh.Covers(name))).Distinct(StringComparer.Ordinal).ToArray();

    /// <summary>The webhook fails closed, so the API server must call it only for pods that ask for a proxy.</summary>
    public static V1MutatingWebhookConfiguration Of(
        WebhookEndpoint endpoint, string operatorNamespace, IReadOnlyList<string>? namespaces, string caBundle, KubernetesVersion version)
    {
        V1LabelSelectorRequirement inMesh = namespaces is null
            ? new() { Key = NamespaceLabel, OperatorProperty = "NotIn", Values = [.. MeshSpec.SystemNamespaces] }
            : new() { Key = NamespaceLabel, OperatorProperty = "In", Values = [.. namespaces] };
        var webhook = new V1MutatingWebhook
        {
            Name = "inject.k8sconsul.io",
            AdmissionReviewVersions = ["v1"],
            SideEffects = "None",
            FailurePolicy = "Fail",
            Rules = [new V1RuleWithOperations { ApiGroups = [""], ApiVersions = ["v1"], Operations = ["CREATE"], Resources = ["pods"] }],
            NamespaceSelector = new V1LabelSelector { MatchExpressions = [inMesh] },

            // Servers and agents cannot wait for a proxy that waits for them.
            ObjectSelector = new() { MatchExpressions = [new() { Key = ClusterLayout.ClusterLabel, OperatorProperty = "DoesNotExist" }] },
            ClientConfig = new Admissionregistrationv1WebhookClientConfig
            {
                CaBundle = Encoding.ASCII.GetBytes(caBundle),
                Url = endpoint.Service is null ? $"https://{endpoint.Address}{WebhookServer.Path}" : null,
                Service = endpoint.Service is null
                    ? null
                    : new() { Name = endpoint.Service, NamespaceProperty = operatorNamespace, Path = WebhookServer.Path },
            },
        };
        if (version.HasMatchConditions)
        {
            string expression = $"{Has("annotations")} ? {IsOn("annotations")} : {Has("labels")} && {IsOn("labels")}";
            webhook.MatchConditions = [new V1MatchCondition { Name = "connect-inject", Expression = expression }];
        }
        else
        {
            webhook.ObjectSelector.MatchExpressions.Add(new() { Key = MeshAnnotations.Inject, OperatorProperty = "In", Values = ["true"] });
        }

        return new V1MutatingWebhookConfiguration { Metadata = new() { Name = NameOf(operatorNamespace) }, Webhooks = [webhook] };

        static string Has(string map) => $"has(object.metadata.{map}) && '{MeshAnnotations.Inject}' in object.metadata.{map}";

        static string IsOn(string map) =>
            $"!(object.metadata.{map}['{MeshAnnotations.Inject}'] in ['{string.Join("', '", MeshAnnotations.FalseValues)}'])";
    }
}
