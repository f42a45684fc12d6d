using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Mesh;

/// <summary>Removes the fields of <see cref="TenantReference"/>.</summary>
public static class Tenancy
{
    /// <summary>An entry with the same effect, in the form that release 2.0 stores.</summary>
    public static ConfigEntry WithoutTenancy(this ConfigEntry entry) => entry switch
    {
        ServiceRouterEntry router => router with
        {
            Routes = [.. router.Routes.Select(static route => route with { Destination = Clear(route.Destination) })],
        },
        ServiceSplitterEntry splitter => splitter with { Splits = ClearAll(splitter.Splits) },
        ServiceResolverEntry resolver => resolver with
        {
            Redirect = Clear(resolver.Redirect),
            Failover = resolver.Failover.ToDictionary(
                static pair => pair.Key,
                static pair => Clear(pair.Value) with { Targets = ClearAll(pair.Value.Targets) },
                StringComparer.Ordinal),
        },
        IngressGatewayEntry gateway => gateway with
        {
            Listeners = [.. gateway.Listeners.Select(static listener => listener with { Services = ClearAll(listener.Services) })],
        },
        TerminatingGatewayEntry gateway => gateway with { Services = ClearAll(gateway.Services) },
        ServiceDefaultsEntry { UpstreamConfig: { } upstreams } defaults => defaults with
        {
            UpstreamConfig = upstreams with { Defaults = Clear(upstreams.Defaults), Overrides = ClearAll(upstreams.Overrides) },
        },
        _ => entry,
    };

    private static T[] ClearAll<T>(IEnumerable<T> references)
        where T : TenantReference => [.. references.Select(static reference => Clear(reference))];

    [return: NotNullIfNotNull(nameof(reference))]
    private static T? Clear<T>(T? reference)
        where T : TenantReference => reference is null ? null : reference with { Namespace = string.Empty, Partition = string.Empty };
}
