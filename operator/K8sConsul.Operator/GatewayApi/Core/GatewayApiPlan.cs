using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <param name="Gateways">Those of this controller.</param>
/// <param name="Failures">The Gateways that have no plan because of an unexpected error. All that concerns them stays as it is.</param>
internal sealed record GatewayApiPlan(
    GatewayApiInput Input, IReadOnlyDictionary<ObjectKey, GatewayPlan> Gateways, IReadOnlyDictionary<ObjectKey, Exception> Failures)
{
    private readonly ILookup<KubeRoute, RouteAttachment> _attachments =
        Gateways.OrderBy(one => one.Key).SelectMany(one => one.Value.Attachments).ToLookup(attachment => attachment.Route.Source);

    /// <summary>The Services whose changes affect this plan.</summary>
    public IReadOnlySet<ObjectKey> Services { get; } = Gateways.Values.SelectMany(gateway => gateway.Services).ToHashSet();

    public IEnumerable<RouteAttachment> AttachmentsOf(KubeRoute route) => _attachments[route];
}
