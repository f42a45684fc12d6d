using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Security;

namespace K8sConsul.Proxy.Compilation;

internal sealed partial class ConfigCompiler
{
    /// <summary>Each takes two file descriptors and about 20 KiB.</summary>
    private const int MeshGatewayConnectionsMax = 10_000;

    private string AddMeshGateway(SniTableCompiler names)
    {
        GatewaySettings gateway = _settings.Gateway ?? new();
        SniTable table = names.Compile(_feed, gateway, _warnings);
        _groups = names.Groups;
        IReadOnlyList<IPEndPoint> wanOnly = GatewayAddresses.WanOnly(_feed.Service, _settings);
        AddAtGatewayAddresses("the listener", port: null, address => new MeshListenerConfig(address, table, _feed.Datacenter)
        {
            IsWanOnly = wanOnly.Contains(address),
            HelloTimeout = ConfigValues.Timeout(_settings.HandshakeTimeout) ?? MeshTls.HandshakeTimeout,
            ConnectionsMax = _settings.MaxInboundConnections ?? MeshGatewayConnectionsMax,
            RemoteKeepAlive = KeepAlivePolicy.Of(gateway),
        });
        return _feed.Service.Service;
    }
}
