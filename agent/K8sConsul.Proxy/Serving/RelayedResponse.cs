using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Serving;

/// <summary>The headers and the body with which another service has refused a request, for its client.</summary>
/// <param name="Headers">Without <c>Location</c> and the framing.</param>
internal sealed record RelayedResponse(HeaderList Headers, byte[] Body);
