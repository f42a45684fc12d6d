namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>A part of a route's rule that gateways do not enforce. It does not leave <see cref="TranslatedRoute"/>.</summary>
internal sealed class UnsupportedValueException(string message) : Exception(message);
