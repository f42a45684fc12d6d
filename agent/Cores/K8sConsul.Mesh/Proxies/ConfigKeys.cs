namespace K8sConsul.Mesh;

/// <summary>
/// The keys in the free-form <c>Config</c> of a proxy or an upstream that have a meaning. The central configuration is merged into a
/// registration under these keys, and <see cref="ProxySettings"/> and <see cref="UpstreamSettings"/> read them. The two keys for
/// balancing connections are only merged: they tune Envoy's worker threads.
/// </summary>
public static class ConfigKeys
{
    public const string Protocol = "protocol";

    public const string BindAddress = "bind_address";
    public const string BindPort = "bind_port";
    public const string PrometheusAddress = "envoy_prometheus_bind_addr";
    public const string StatsTags = "envoy_stats_tags";
    public const string LocalConnectTimeout = "local_connect_timeout_ms";
    public const string LocalRequestTimeout = "local_request_timeout_ms";
    public const string LocalIdleTimeout = "local_idle_timeout_ms";
    public const string HandshakeTimeout = "handshake_timeout_ms";
    public const string MaxInboundConnections = "max_inbound_connections";
    public const string MaxRequestHeadersKb = "max_request_headers_kb";
    public const string ExactGuards = "exact_guards";
    public const string BalanceInboundConnections = "balance_inbound_connections";

    public const string NoDefaultBind = "envoy_gateway_no_default_bind";
    public const string BindTaggedAddresses = "envoy_gateway_bind_tagged_addresses";
    public const string BindAddresses = "envoy_gateway_bind_addresses";
    public const string RemoteKeepAlive = "envoy_gateway_remote_tcp_enable_keepalive";
    public const string RemoteKeepAliveTime = "envoy_gateway_remote_tcp_keepalive_time";
    public const string RemoteKeepAliveInterval = "envoy_gateway_remote_tcp_keepalive_interval";
    public const string RemoteKeepAliveProbes = "envoy_gateway_remote_tcp_keepalive_probes";

    public const string ConnectTimeout = "connect_timeout_ms";
    public const string BalanceOutboundConnections = "balance_outbound_connections";
    public const string EnvoyListenerJson = "envoy_listener_json";
    public const string EnvoyClusterJson = "envoy_cluster_json";
    public const string Multiplex = "multiplex";
    public const string Limits = "limits";
    public const string MaxConnections = "max_connections";
    public const string MaxPendingRequests = "max_pending_requests";
    public const string MaxConcurrentRequests = "max_concurrent_requests";
    public const string PassiveHealthCheck = "passive_health_check";
    public const string Interval = "interval";
    public const string MaxFailures = "max_failures";
    public const string EnforcingConsecutive5xx = "enforcing_consecutive_5xx";
    public const string MaxEjectionPercent = "max_ejection_percent";
    public const string BaseEjectionTime = "base_ejection_time";
}
