using System.Net;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>A request or connection, as far as it has come.</summary>
internal sealed record AccessRecord(DateTimeOffset Start, TimeSpan Duration, IPEndPoint? Remote, TrafficMetrics? Traffic)
{
    public IConnectionInfo? Connection { get; init; }

    public MessageHead? Request { get; init; }

    public MessageHead? Response { get; init; }

    public int? Status { get; init; }

    public int? GrpcStatus { get; init; }

    public EndPoint? Upstream { get; init; }

    public ResponseFlag Flag { get; init; }

    public string? Details { get; init; }

    /// <summary>Why the proxy itself has refused or ended the request.</summary>
    public string? Cause { get; init; }

    /// <summary>Of an API gateway.</summary>
    public string? Listener { get; init; }

    /// <summary>Of an API gateway, or else of a service router.</summary>
    public string? Route { get; init; }

    /// <inheritdoc cref="K8sConsul.Mesh.GatewayRule.Index"/>
    public int? Rule { get; init; }

    public int? Attempts { get; init; }

    public long? Received { get; init; }

    public long? Sent { get; init; }
}
