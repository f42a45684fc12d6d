using System.Net;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Control;

internal static partial class ControlLog
{
    [LoggerMessage(9880, LogLevel.Warning, "Cannot resolve the agent, using its last address: host={Host} address={Address} error={Error}")]
    public static partial void UsingLastAddress(this ILogger logger, string host, IPAddress address, string error);

    [LoggerMessage(
        9881, LogLevel.Warning, "Cannot read the registration, following intentions by name: service={Service} error={Error}")]
    public static partial void FollowingByName(this ILogger logger, string service, string error);

    [LoggerMessage(9882, LogLevel.Information, "The registration is back: service={Service}")]
    public static partial void RegistrationBack(this ILogger logger, string service);

    [LoggerMessage(9883, LogLevel.Error, "Intentions cannot be read without a valid token, failing readiness: error={Error}")]
    public static partial void LockedOut(this ILogger logger, string error);

    [LoggerMessage(9884, LogLevel.Debug, "The agent did not take the report: error={Error}")]
    public static partial void ReportFailed(this ILogger logger, string error);
}
