using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The outcome for one parent reference of a route.</summary>
/// <param name="Refusal">Why the route is not Accepted.</param>
/// <param name="Unresolved">Why it has no ResolvedRefs.</param>
internal sealed record RouteAttachment(TranslatedRoute Route, TargetReference Parent, Objection? Refusal, Objection? Unresolved);
