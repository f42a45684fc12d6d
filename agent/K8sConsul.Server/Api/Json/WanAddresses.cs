using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>
/// Translates addresses for callers in another datacenter: a node or service gets its tagged address <c>wan</c>, if it has one.
/// </summary>
public static class WanAddresses
{
    private const string Tag = "wan";

    /// <summary>Translates the rows of a response if the caller wants WAN addresses.</summary>
    public static IReadOnlyList<T> For<T>(ApiRequest request, IReadOnlyList<T> rows, Func<T, T> translate) =>
        request.WantsWanAddresses ? [.. rows.Select(translate)] : rows;

    public static NodeRecord Of(NodeRecord node) => node.TaggedAddresses?[Tag] is { Length: > 0 } wan ? node with { Address = wan } : node;

    public static ServiceRecord Of(ServiceRecord service)
    {
        foreach (TaggedAddress tagged in service.TaggedAddresses)
        {
            if (tagged.Name == Tag && tagged.Address.Length > 0)
            {
                return service with { Address = tagged.Address, Port = tagged.Port == 0 ? service.Port : tagged.Port };
            }
        }

        return service;
    }

    public static HealthRecord Of(HealthRecord instance) => instance with { Node = Of(instance.Node), Service = Of(instance.Service) };
}
