using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>Nodes and services as another datacenter reaches them: at their address with the tag <c>wan</c>, where they have one.</summary>
public static class WanAddresses
{
    private const string Tag = "wan";

    /// <summary>The rows of an answer, as its asker can use them.</summary>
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
