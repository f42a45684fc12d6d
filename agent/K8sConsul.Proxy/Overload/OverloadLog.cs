using System.Net;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Overload;

internal static partial class OverloadLog
{
    [LoggerMessage(
        9890, LogLevel.Warning, "Memory is short, closing connections: count={Count} first={First} used_mib={Used} limit_mib={Limit}")]
    public static partial void ConnectionsShed(this ILogger logger, int count, EndPoint? first, long used, long limit);
}
