using System.Net;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Dns;

internal abstract partial class UdpListener
{
    [LoggerMessage(LogEvents.DnsQueryLimitExceeded, LogLevel.Warning, "dropped a query, too many are being looked up: client={Client}")]
    private static partial void LogTooManyPending(ILogger logger, IPEndPoint client);

    [LoggerMessage(LogEvents.DnsUdpLookupFailed, LogLevel.Error, "look-up failed unexpectedly")]
    private static partial void LogLookUpFailed(ILogger logger, Exception failure);

    [LoggerMessage(8623, LogLevel.Debug, "failed to respond: error=\"{Error}\"")]
    private protected static partial void LogReplyFailed(ILogger logger, string error);

    [LoggerMessage(LogEvents.DnsReceiveFailed, LogLevel.Error, "cannot receive queries any more: error=\"{Error}\"")]
    private protected static partial void LogReceiveFailed(ILogger logger, string error);

    [LoggerMessage(8626, LogLevel.Warning, "cannot receive queries, will retry: error=\"{Error}\"")]
    private protected static partial void LogReceiveRetried(ILogger logger, string error);

    [LoggerMessage(LogEvents.DnsQueryDropped, LogLevel.Error, "dropped a query that could not be handled")]
    private protected static partial void LogQueryFailed(ILogger logger, Exception failure);
}
