using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Decides from which namespaces a listener admits routes, and a Gateway ListenerSets.</summary>
internal static class NamespaceFilter
{
    /// <param name="fromByDefault">The value of "from" if it is absent.</param>
    /// <param name="own">The namespace of the object that has the filter.</param>
    public static bool Admits(AllowedNamespaces? allowed, string fromByDefault, string own, string other, GatewayApiInput input) =>
        (allowed?.From ?? fromByDefault) switch
        {
            "All" => true,
            "Same" => other == own,
            "Selector" => allowed!.Selector is { } selector
                && input.Namespaces.TryGetValue(new ObjectKey("", other), out V1Namespace? found)
                && selector.Selects(found.Metadata),
            _ => false,
        };
}
