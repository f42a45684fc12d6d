using K8sConsul.Go;

namespace K8sConsul.Contracts.Api;

/// <summary>One list of instances that a proxy watches.</summary>
public sealed class ProxyHealthTarget
{
    /// <summary>The name of the service.</summary>
    public required string Service { get; init; }

    /// <summary>Empty for the agent's.</summary>
    public string Datacenter { get; init; } = string.Empty;

    /// <summary>The peer whose exported service is meant; empty for this cluster. Agents before 2.1 refuse a request with one.</summary>
    public string Peer { get; init; } = string.Empty;

    /// <summary>A filter expression over the instances.</summary>
    public string Filter { get; init; } = string.Empty;

    /// <summary>The index of the last result, or zero.</summary>
    public ulong Index { get; init; }

    /// <summary>Lists the service's own instances in place of their sidecars. Agents before 2.1 refuse the request.</summary>
    public bool IsPlain { get; init; }

    /// <summary>Lists all mesh gateways in place of the service. Agents before 2.1 refuse the request.</summary>
    public bool ListsMeshGateways { get; init; }

    internal string ToQuery()
    {
        string query = $"service={GoUrlEscape.Query(Service)}&dc={GoUrlEscape.Query(Datacenter)}"
            + $"&filter={GoUrlEscape.Query(Filter)}&index={Index}";
        query = Peer.Length > 0 ? $"{query}&peer={GoUrlEscape.Query(Peer)}" : query;
        query = ListsMeshGateways ? query + "&mesh-gateways" : query;
        return IsPlain ? query + "&plain" : query;
    }
}
