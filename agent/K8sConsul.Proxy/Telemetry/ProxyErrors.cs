namespace K8sConsul.Proxy.Telemetry;

/// <summary>
/// The proxy error types of RFC 9209 §2.3. They appear in <c>Proxy-Status</c>, in the log, and as a label of the metrics.
/// </summary>
internal static class ProxyErrors
{
    public const string DestinationNotFound = "destination_not_found";
    public const string DestinationUnavailable = "destination_unavailable";
    public const string ConnectionRefused = "connection_refused";
    public const string ConnectionTerminated = "connection_terminated";
    public const string ConnectionTimeout = "connection_timeout";
    public const string ConnectionLimitReached = "connection_limit_reached";
    public const string TlsProtocolError = "tls_protocol_error";
    public const string RequestError = "http_request_error";
    public const string RequestDenied = "http_request_denied";
    public const string ResponseIncomplete = "http_response_incomplete";
    public const string ResponseHeadersTooLarge = "http_response_header_section_size";
    public const string ResponseTimeout = "http_response_timeout";
    public const string ProtocolError = "http_protocol_error";
    public const string ConfigurationError = "proxy_configuration_error";
    public const string LoopDetected = "proxy_loop_detected";
    public const string InternalResponse = "proxy_internal_response";
}
