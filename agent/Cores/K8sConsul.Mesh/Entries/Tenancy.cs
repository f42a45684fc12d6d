using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Mesh;

/// <summary>Removes the fields of <see cref="TenantReference"/>.</summary>
public static class Tenancy
{
    /// <summary>An entry with the same effect, in the form that release 2.0 stores.</summary>
    public static ConfigEntry WithoutTenancy(this ConfigEntry entry) => MapEntry(entry, static _ => string.Empty);

    /// <summary>An entry with the same effect, which names no namespace or partition other than <c>default</c>.</summary>
    public static ConfigEntry WithoutOtherTenants(this ConfigEntry entry) =>
        MapEntry(entry, static name => MeshNames.IsDefaultTenant(name) ? name : string.Empty);

    private static ConfigEntry MapEntry(ConfigEntry entry, Func<string, string> map) => entry switch
    {
        ServiceRouterEntry router => router with
        {
            Routes = [.. router.Routes.Select(route => route with { Destination = Map(route.Destination, map) })],
        },
        ServiceSplitterEntry splitter => splitter with { Splits = MapAll(splitter.Splits, map) },
        ServiceResolverEntry resolver => resolver with
        {
            Redirect = Map(resolver.Redirect, map),
            Failover = resolver.Failover.ToDictionary(
                static pair => pair.Key,
                pair => Map(pair.Value, map) with { Targets = MapAll(pair.Value.Targets, map) },
                StringComparer.Ordinal),
        },
        IngressGatewayEntry gateway => gateway with
        {
            Listeners = [.. gateway.Listeners.Select(listener => listener with { Services = MapAll(listener.Services, map) })],
        },
        TerminatingGatewayEntry gateway => gateway with { Services = MapAll(gateway.Services, map) },
        ServiceDefaultsEntry { UpstreamConfig: { } upstreams } defaults => defaults with
        {
            UpstreamConfig = upstreams with { Defaults = Map(upstreams.Defaults, map), Overrides = MapAll(upstreams.Overrides, map) },
        },
        _ => entry,
    };

    private static T[] MapAll<T>(IEnumerable<T> references, Func<string, string> map)
        where T : TenantReference => [.. references.Select(reference => Map(reference, map))];

    [return: NotNullIfNotNull(nameof(reference))]
    private static T? Map<T>(T? reference, Func<string, string> map)
        where T : TenantReference =>
        reference is null ? null : reference with { Namespace = map(reference.Namespace), Partition = map(reference.Partition) };
}
