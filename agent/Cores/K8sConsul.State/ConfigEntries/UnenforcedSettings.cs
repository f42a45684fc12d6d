using K8sConsul.Mesh;

namespace K8sConsul.State;

/// <summary>
/// A snapshot of HashiCorp's Consul may protect a service with an Envoy filter, such as an external authorizer. Our proxy cannot run it,
/// so the service denies all callers until the setting is removed.
/// </summary>
internal static class UnenforcedSettings
{
    private const string AccessLogging = "builtin/otel-access-logging";
    private const string PublicListener = "envoy_public_listener_json";

    /// <returns>The entry that replaces the service's intentions, or null.</returns>
    public static ServiceIntentionsEntry? DenialFor(string service, IConfigEntries entries)
    {
        string? setting = (entries.ServiceDefaults(service), entries.ProxyDefaults()) switch
        {
            ({ } own, _) when MayFilter(own.EnvoyExtensions) => "EnvoyExtensions of its service-defaults",
            (_, { } global) when MayFilter(global.EnvoyExtensions) => "EnvoyExtensions of proxy-defaults",
            (_, { } global) when global.Config.GetValueOrDefault(PublicListener) is not (null or "") =>
                $"{PublicListener} of proxy-defaults",
            _ => null,
        };
        if (setting is null)
        {
            return null;
        }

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
