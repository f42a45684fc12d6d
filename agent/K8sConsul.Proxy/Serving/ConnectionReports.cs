using System.Net;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>Counts and logs the connections of a service that have no requests: those that are relayed, and those refused.</summary>
internal static class ConnectionReports
{
    /// <summary>Relays a connection to its end, and writes its access log.</summary>
    public static async Task<RelayResult> RelayAsync(
        this ServiceContext service, Connection connection, Link callee, TrafficMetrics metrics)
    {
        ProxyRuntime runtime = service.Runtime;
        DateTimeOffset start = runtime.Time.GetUtcNow();
        long started = runtime.Time.GetTimestamp();
        EndPoint? upstream = callee.Socket.RemoteEndPoint;
        RelayResult result;
        using (metrics.TrackConnection())
        {
            result = await Relay.RunAsync(connection.Link, callee, metrics.ReceivedBytes, metrics.SentBytes, connection.Aborted);
        }

        if (service.Config.AccessLog is { } log)
        {
            var record = new AccessRecord(start, runtime.Time.GetElapsedTime(started), connection.Remote, metrics)
            {
                Connection = connection,
                Upstream = upstream,
                Received = result.Received,
                Sent = result.Sent,
            };
            runtime.AccessLog.Write(log, record);
        }

        return result;
    }

    /// <summary>Reports a connection that is closed before it has a destination.</summary>
    public static void LogRefusal(
        this ServiceContext service, Connection connection, string reason, ProxyError error = ProxyError.DestinationNotFound) =>
        service.LogRefusal(connection, connection.HttpHandler.TrafficOf(connection), reason, error);

    /// <inheritdoc cref="LogRefusal(ServiceContext, Connection, string, ProxyError)"/>
    public static void LogRefusal(
        this ServiceContext service, Connection connection, TrafficMetrics traffic, string reason, ProxyError error)
    {
        ProxyRuntime runtime = service.Runtime;
        service.Calls.CountRefusal(error, reason);
        if (runtime.Failures.Count(traffic, error.ToCode()))
        {
            runtime.Logger.Refused(service.Config.Service, connection.Remote, reason);
        }

        if (service.Config.AccessLog is { Settings.DisableListenerLogs: false } log)
        {
            var record = new AccessRecord(runtime.Time.GetUtcNow(), TimeSpan.Zero, connection.Remote, Traffic: null);
            runtime.AccessLog.Write(log, record with { Connection = connection, Flag = ResponseFlag.NoRoute, Details = reason });
        }
    }
}
