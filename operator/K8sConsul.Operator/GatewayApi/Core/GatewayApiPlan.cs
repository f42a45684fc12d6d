using System.Collections.ObjectModel;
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

    private readonly ILookup<BackendTlsPolicy, (ObjectKey Gateway, PolicyOutcome Outcome)> _outcomes = Gateways.OrderBy(one => one.Key)
        .SelectMany(one => one.Value.Policies, (one, outcome) => (Gateway: one.Key, Outcome: outcome))
        .ToLookup(one => one.Outcome.Policy);

    /// <summary>The Services whose changes affect this plan.</summary>
    public IReadOnlySet<ObjectKey> Services { get; } = Gateways.Values.SelectMany(gateway => gateway.Services).ToHashSet();

    /// <summary>The ConfigMaps that the next plan needs in <see cref="GatewayApiInput.Authorities"/>.</summary>
    public IReadOnlySet<ObjectKey> ConfigMaps { get; } = Gateways.Values.SelectMany(gateway => gateway.ConfigMaps).ToHashSet();

    /// <summary>The latest <see cref="RouteWarnings"/> of each Gateway. A Gateway is absent until its first review.</summary>
    public IReadOnlyDictionary<ObjectKey, ILookup<string, string>> Reviews { get; init; } =
        ReadOnlyDictionary<ObjectKey, ILookup<string, string>>.Empty;

    /// <returns>Null if they are not known yet.</returns>
    public IEnumerable<string>? WarningsOf(RouteAttachment attachment)
    {
        if (attachment.Refusal is not null)
        {
            return [];
        }

        string route = attachment.Route.Name;
        return Input.GatewayOf(attachment.Route.Source, attachment.Parent) is { } key && Reviews.GetValueOrDefault(key) is { } review
            ? Gateways[key].PlainTextWarnings[route].Concat(review[route])
            : null;
    }

    /// <summary>Whether a Gateway has kept the plan that was made from an earlier input.</summary>
    public bool IsReused(ObjectKey gateway) => Gateways.TryGetValue(gateway, out GatewayPlan? plan) && !ReferenceEquals(plan.Input, Input);

    public IEnumerable<RouteAttachment> AttachmentsOf(KubeRoute route) => _attachments[route];

    public IEnumerable<(ObjectKey Gateway, PolicyOutcome Outcome)> OutcomesOf(BackendTlsPolicy policy) => _outcomes[policy];

    /// <summary>Whether a Gateway of this controller has no plan, or an incomplete one. All statuses about it then stay.</summary>
    public bool IsUnsettled(ObjectKey? gateway) =>
        gateway is { } key && (Failures.ContainsKey(key) || Gateways.GetValueOrDefault(key) is { IsIncomplete: true });
}
