using System.Net;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Control;

internal static partial class ControlLog
{
    [LoggerMessage(9880, LogLevel.Warning, "Cannot resolve the agent, using its last address: host={Host} address={Address} error={Error}")]
    public static partial void UsingLastAddress(this ILogger logger, string host, IPAddress address, string error);
}
