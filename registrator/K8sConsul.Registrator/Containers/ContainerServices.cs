using System.Globalization;
using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Containers;

/// <summary>Makes the registrations of a container. IDs, names, addresses, tags and checks are those of gliderlabs/registrator.</summary>
internal sealed class ContainerServices(ContainerOptions options, ContainerHost host)
{
    private const string AnyAddress = "0.0.0.0";

    /// <param name="container">A running one.</param>
    /// <param name="networkOwner">The container whose network it shares; null when it has its own, or when that one is gone.</param>
    public IEnumerable<ServiceRegistration> Of(Container container, Container? networkOwner)
    {
        // With host networking there are no bindings: an exposed port is reached at the host's port of the same number.
        SortedDictionary<ContainerPort, HostBinding?> ports = [];
        foreach (ContainerPort port in container.ExposedPorts)
        {
            ports[port] = new HostBinding(AnyAddress, port.Number);
        }

        foreach ((ContainerPort port, HostBinding? binding) in container.Bindings)
        {
            ports[port] = binding;
        }

        List<KeyValuePair<ContainerPort, HostBinding?>> reachable = [.. ports.Where(port => options.Internal || port.Value is not null)];
        foreach ((ContainerPort port, HostBinding? binding) in reachable)
        {
            if (Of(container, networkOwner, port, binding, isGroup: reachable.Count > 1) is { } service)
            {
                yield return service;
            }
        }
    }

    /// <summary>How the container's IDs begin without <c>SERVICE_ID</c>. An image cannot choose the name of its container.</summary>
    public string IdPrefixOf(Container container) => $"{host.Name}:{container.Name}:";

    private ServiceRegistration? Of(Container container, Container? networkOwner, ContainerPort port, HostBinding? binding, bool isGroup)
    {
        ServiceMetadata metadata = ServiceMetadata.Read(container, port.Number);
        if (metadata["ignore"].Length > 0 || (options.Explicit && metadata["name"].Length == 0))
        {
            return null;
        }

        string number = port.Number.ToString(CultureInfo.InvariantCulture);
        string name = metadata["name"].Length > 0 ? metadata["name"] : ImageName.BaseOf(container.Image);
        string id = $"{IdPrefixOf(container)}{number}{(port.IsUdp ? ":udp" : string.Empty)}";

        // Podman shows the published ports of a pod on each of its containers. Docker shows none on a container in another's network.
        bool isPublished = !options.Internal && container.Bindings.GetValueOrDefault(port) is not null;
        string address = !isPublished && networkOwner is { OwnAddress.Length: > 0 }
            ? networkOwner.OwnAddress
            : AddressOf(container, binding);

        // A published port exists only at the host's addresses.
        bool isOwnAddress = address.Length > 0 && (networkOwner ?? container).Addresses.Values.Contains(address, StringComparer.Ordinal);
        int reachedAt = options.Internal || isOwnAddress ? port.Number : binding!.Port;
        return new ServiceRegistration
        {
            ID = metadata["id"].Length > 0 ? metadata["id"] : id,
            Name = isGroup && !metadata.IsOfPort("name") ? $"{name}-{number}" : name,
            Tags = [.. TagList.Split(metadata["tags"]), .. container.ForcedTags, .. port.IsUdp ? ["udp"] : Array.Empty<string>()],
            Address = address,
            Port = reachedAt,
            Meta = MetaOf(metadata, container),
            Check = ContainerCheck.Of(metadata, container, port.Number, address, reachedAt),
        };
    }

    private string AddressOf(Container container, HostBinding? binding)
    {
        if (options.AddressLabel.Length > 0 && container.Labels.GetValueOrDefault(options.AddressLabel) is { Length: > 0 } labelled)
        {
            int slash = labelled.LastIndexOf('/');
            return slash < 0 ? labelled : labelled[..slash];
        }

        if (options.Internal)
        {
            return container.OwnAddress;
        }

        if (options.HostAddress.Length > 0)
        {
            return options.HostAddress;
        }

        // The original registers a published port of a container in a network of its own at the address that it has there.
        if (container.NetworkMode is not ("bridge" or "default" or "host" or "") && container.Addresses.TryGetValue(container.NetworkMode, out string? own))
        {
            return own;
        }

        string bound = binding!.Address.Length > 0 ? binding.Address : AnyAddress;
        return bound is AnyAddress or "::" && host.Address.Length > 0 ? host.Address : bound;
    }

    private Dictionary<string, string> MetaOf(ServiceMetadata metadata, Container container)
    {
        Dictionary<string, string> marks = ContainerOwnership.MarksOf(host, container);
        return metadata.Attributes
            .Where(pair => MetaLimits.Takes(pair.Key, pair.Value) && !marks.ContainsKey(pair.Key))
            .Take(MetaLimits.PairsMax - marks.Count)
            .Concat(marks)
            .ToDictionary(StringComparer.Ordinal);
    }
}
