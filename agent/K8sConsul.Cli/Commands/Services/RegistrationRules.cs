using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Services;

/// <summary>What the user should know of a service before and after it is registered; the agent takes all of it.</summary>
internal static class RegistrationRules
{
    /// <summary>RFC 1035 §2.3.4.</summary>
    private const int DnsLabelLengthMax = 63;

    /// <summary>All of it, for a service that the agent reads from its own configuration.</summary>
    public static IEnumerable<string> WarningsOf(ServiceRegistration service)
    {
        return new[] { FindError(service), DnsWarningOf(service.Name ?? string.Empty) }.OfType<string>();
    }

    /// <summary>A port that nobody can connect to; null for none. 0 stands for no port.</summary>
    public static string? FindError(ServiceRegistration service)
    {
        IEnumerable<int> ports = [service.Port, .. (service.TaggedAddresses ?? []).Values.Select(static address => address.Port)];
        foreach (int port in ports)
        {
            if (port is < 0 or > ushort.MaxValue)
            {
                return $"Service {GoText.Quote(service.Name ?? string.Empty)} has port {port}: ports are 1 to {ushort.MaxValue}, or 0 for none";
            }
        }

        return null;
    }

    /// <summary>Why no DNS query finds the service; null when one does.</summary>
    public static string? DnsWarningOf(string name)
    {
        string? reason = name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-')
            ? name.Length > DnsLabelLengthMax ? $"it being too long. Valid lengths are between 1 and {DnsLabelLengthMax} bytes." : null
            : "invalid characters. Valid characters include all alpha-numerics and dashes.";
        return reason is null ? null : $"Service name {GoText.Quote(name)} will not be discoverable via DNS due to {reason}";
    }
}
