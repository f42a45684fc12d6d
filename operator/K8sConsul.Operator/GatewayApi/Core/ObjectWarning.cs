using K8sConsul.Entities.GatewayApi;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Why a route or a policy does not take effect as it is written.</summary>
internal sealed record ObjectWarning(GatewayApiObject Source, string Text);
