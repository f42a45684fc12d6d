using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Gateways;

/// <summary>Where a gateway of any kind listens, by its registration and the <c>envoy_gateway_*</c> keys of its <c>Config</c>.</summary>
internal static class GatewayAddresses
{
    /// <summary>An address that is invalid is left out with a warning, and one that another covers without any.</summary>
    /// <param name="port">For a gateway whose listeners have their own ports: replaces the port of each address.</param>
    public static IReadOnlyList<IPEndPoint> Of(FeedService service, ProxySettings settings, ICollection<string> warnings, int? port = null)
    {
        GatewaySettings gateway = settings.Gateway ?? new();
        IEnumerable<FeedAddress> tagged = gateway.BindsTaggedAddresses ? service.TaggedAddresses.Values : [];
        List<IPEndPoint> addresses = [];
        foreach (FeedAddress address in tagged.Concat(gateway.BindAddresses.Values))
        {
            Add(address.Address, address.Port > 0 ? address.Port : service.Port);
        }

        if (gateway.NoDefaultBind && addresses.Count == 0)
        {
            warnings.Add($"{ConfigKeys.NoDefaultBind} has no effect, because the gateway has no other address");
        }

        if (!gateway.NoDefaultBind || addresses.Count == 0)
        {
            Add(settings.BindAddress ?? (EndPoints.IsBindable(service.Address) ? service.Address : string.Empty), service.Port);
        }

        return [.. addresses.Distinct().Where(address => !addresses.Exists(other => Covers(other, address)))];

        void Add(string host, int ownPort)
        {
            try
            {
                addresses.Add(EndPoints.Bind(host, port ?? ownPort));
            }
            catch (FormatException failure)
            {
                warnings.Add($"the gateway does not listen at {host}:{port ?? ownPort}: {failure.Message}");
            }
        }
    }

    /// <summary>The listeners at a tagged or bind address named <c>wan</c>, if the gateway's own datacenter has another one.</summary>
    public static IReadOnlyList<IPEndPoint> WanOnly(FeedService service, ProxySettings settings)
    {
        const string Wan = "wan";
        GatewaySettings gateway = settings.Gateway ?? new();
        IReadOnlyList<IPEndPoint> all = Of(service, settings, warnings: []);
        FeedAddress?[] named = [service.TaggedAddresses.GetValueOrDefault(Wan), gateway.BindAddresses.GetValueOrDefault(Wan)];
        var lan = new FeedAddress { Address = service.Address, Port = service.Port };
        IPEndPoint[] wan = [.. all.Where(bound => !Is(bound, lan) && named.Any(address => address is not null && Is(bound, address)))];
        return wan.Length < all.Count ? wan : [];

        bool Is(IPEndPoint bound, FeedAddress address) =>
            bound.Port == (address.Port > 0 ? address.Port : service.Port)
            && (GoIp.TryParseHost(address.Address, out IPAddress? ip) ? ip.Equals(bound.Address) : address.Address.Length == 0);
    }

    /// <summary>The kernel refuses a second listener on a port that is bound for all addresses. IPv6's wildcard includes IPv4.</summary>
    private static bool Covers(IPEndPoint wildcard, IPEndPoint address) =>
        wildcard.Port == address.Port
        && !wildcard.Equals(address)
        && (wildcard.Address.Equals(IPAddress.IPv6Any)
            || (wildcard.Address.Equals(IPAddress.Any) && address.AddressFamily == AddressFamily.InterNetwork));
}
