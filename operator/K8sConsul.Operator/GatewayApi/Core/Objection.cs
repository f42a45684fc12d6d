namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Why a condition is not as its object's author wants it.</summary>
/// <param name="Reason">One of the reasons that the Gateway API defines for that condition, if one fits.</param>
internal sealed record Objection(string Reason, string Message);
