using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Security;

namespace K8sConsul.Proxy.Compilation;

internal sealed partial class ConfigCompiler
{
    /// <summary>The gateway also listens without links, so that it passes its check and can say why it refuses a caller.</summary>
    private string AddTerminatingGateway()
    {
        string name = _feed.Service.Service;
        if (!_feed.Entries.OfType<TerminatingGatewayEntry>().Any())
        {
            _warnings.Add($"no service is linked, because there is no terminating-gateway entry with the gateway's name, {name}");
        }

        TimeSpan connectTimeout = ConfigValues.Timeout(_settings.Gateway?.ConnectTimeout) ?? ClusterConfig.DefaultConnectTimeout;

        // A linked service has neither an address nor a local application of its own.
        var template = new PublicListenerConfig(
            new IPEndPoint(IPAddress.Any, 0), Protocol.Tcp, new(Address: null, connectTimeout), new(name, [], defaultAllow: false))
        {
            Tls = TlsPolicy.Of(_mesh.Tls?.Incoming, _warnings),
            HandshakeTimeout = ConfigValues.Timeout(_settings.HandshakeTimeout) ?? MeshTls.HandshakeTimeout,
            Timeouts = default,
            ExactGuards = _settings.ExactGuards,
            ConnectionsMax = _settings.MaxInboundConnections,
            ForwardsClientCert = _mesh.Http?.SanitizeXForwardedClientCert != true,
        };
        LinkTable links = new LinkCompiler(_feed, template, connectTimeout, _warnings).Compile();
        _routes.Clusters.UnionWith(links.Routes.Values.SelectMany(static route => route.Split.Clusters));
        AddAtGatewayAddresses("the listener", port: null, at => new TerminatingListenerConfig(at, links, template.HandshakeTimeout));
        return name;
    }
}
