using System.Net;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Reporting;

/// <summary>Reports settings that are valid, but keep a service from working. What fails then does not name them.</summary>
internal sealed class ConfigMistakes(Func<RuntimeConfig> config)
{
    private volatile Verdict? _last;

    public void ReportTo(JobBoard jobs)
    {
        jobs.Probe(JobKinds.DuplicateServiceId, () => Judge().DuplicateId);
        jobs.Probe(JobKinds.NoApiPort, () => Judge().NoApi);
        jobs.Probe(JobKinds.LoopbackService, () => Judge().Loopback);
    }

    /// <summary>A definition that is only repeated replaces nothing.</summary>
    internal static string? FindDuplicateId(IEnumerable<ServiceDefinition> services)
    {
        foreach (IGrouping<string, ServiceDefinition> same in services.GroupBy(static service => service.Id, StringComparer.Ordinal))
        {
            string[] different = [.. same.Select(static one => $"{one.Name} (port {one.Record.Port})").Distinct(StringComparer.Ordinal)];
            if (different.Length > 1)
            {
                return $"the ID {same.Key} is that of {string.Join(" and of ", different)}";
            }
        }

        return null;
    }

    /// <summary>A service behind a proxy is meant to be out of reach, but the proxy is not.</summary>
    /// <param name="node">If that is a loopback address too, all callers are on this machine.</param>
    internal static string? FindLoopbackAddress(IReadOnlyList<ServiceDefinition> services, IPAddress node)
    {
        if (IPAddress.IsLoopback(node))
        {
            return null;
        }

        HashSet<string?> proxied = new(services.Select(static one => one.Record.Proxy?.DestinationServiceName), StringComparer.Ordinal);
        ServiceDefinition? local = services.Where(service => !proxied.Contains(service.Name))
            .Select(static service => Sidecars.Preview(service) ?? service)
            .FirstOrDefault(static service => IsLoopback(service.Record.Address));
        return local is null ? null : $"{local.Id} has the address {local.Record.Address}";

        static bool IsLoopback(string address) => address.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(address, out IPAddress? parsed) && IPAddress.IsLoopback(parsed));
    }

    private static string? FindMissingApi(RuntimeConfig config)
    {
        bool hasProxy = config.ServiceDefinitions.Any(static service => service.Sidecar is not null || service.Record.Kind.Length > 0);
        return hasProxy && config.Addresses is { Http: [], Https: [] } ? "ports.http and ports.https are both disabled" : null;
    }

    /// <summary>Judges each configuration once, because it can have thousands of services.</summary>
    private Verdict Judge()
    {
        RuntimeConfig current = config();
        if (_last is not { } last || !ReferenceEquals(last.Config, current))
        {
            string? loopback = FindLoopbackAddress(current.ServiceDefinitions, current.Addresses.AdvertiseLan);
            last = new Verdict(current, FindDuplicateId(current.ServiceDefinitions), FindMissingApi(current), loopback);
            _last = last;
        }

        return last;
    }

    private sealed record Verdict(RuntimeConfig Config, string? DuplicateId, string? NoApi, string? Loopback);
}
