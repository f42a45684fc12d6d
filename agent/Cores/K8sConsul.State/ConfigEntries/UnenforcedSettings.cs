using K8sConsul.Mesh;

namespace K8sConsul.State;

/// <summary>
/// A registration, or a snapshot of HashiCorp's Consul, may protect a service with an Envoy filter, such as an external authorizer. Our
/// proxy cannot run it, so the traffic is denied until the setting is removed.
/// </summary>
public static class UnenforcedSettings
{
    private const string AccessLogging = "builtin/otel-access-logging";

    /// <returns>The entry that replaces the service's intentions, or null.</returns>
    public static ServiceIntentionsEntry? DenialFor(string service, IConfigEntries entries)
    {
        string? setting = (entries.ServiceDefaults(service), entries.ProxyDefaults()) switch
        {
            ({ } own, _) when MayFilter(own.EnvoyExtensions) => "EnvoyExtensions of its service-defaults",
            (_, { } global) when MayFilter(global.EnvoyExtensions) => "EnvoyExtensions of proxy-defaults",
            (_, { Config.Count: > 0 } global) when EscapeHatches.Find(EscapeHatches.Inbound, global.Config) is { } key =>
                $"{key} of proxy-defaults",
            _ => null,
        };
        return setting is null ? null : Denial(service, setting);
    }

    /// <returns>The entry that replaces the intentions at this one proxy, or null.</returns>
    public static ServiceIntentionsEntry? DenialForProxy(string service, IReadOnlyDictionary<string, object?> config) =>
        EscapeHatches.Find(EscapeHatches.Inbound, config) is { } key ? Denial(service, $"{key} of its Config") : null;

    private static ServiceIntentionsEntry Denial(string service, string setting)
    {
        string reason = $"The service denies all callers, because the proxy cannot enforce {setting}.";
        var denial = new ServiceIntentionsEntry
        {
            Name = service,
            Sources = [new IntentionSource { Name = "*", Action = Intention.Deny, Description = reason }],
        };
        return (ServiceIntentionsEntry)denial.Normalize();
    }

    private static bool MayFilter(IReadOnlyList<EnvoyExtension> extensions) =>
        extensions.Any(static extension => extension.Name != AccessLogging);
}
