using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests;

public sealed class EjectionTests : MeshTest
{
    [Theory]
    [InlineData(SocketError.ConnectionRefused, true)]
    [InlineData(SocketError.HostUnreachable, true)]
    [InlineData(SocketError.TooManyOpenSockets, false)]
    [InlineData(SocketError.AddressNotAvailable, false)]
    [InlineData(SocketError.AddressNotAvailable, true, "::1")]
    [InlineData(SocketError.TooManyOpenSockets, false, "::1")]
    [InlineData(SocketError.NoBufferSpaceAvailable, false)]
    public void A_shortage_of_the_proxy_itself_ejects_no_instance(SocketError error, bool ejects, string ip = "127.0.0.1")
    {
        ProxyConfig config = ConfigCompiler.Compile(Web.Feed([]));
        var service = new ServiceContext(Runtime, new ProxySnapshot(config, Web.Credentials, []), Web.Plane.Jobs);
        var cluster = new Upstreams.Cluster(config.Clusters.Single(), service);
        var address = new IPEndPoint(IPAddress.Parse(ip), Web.Port);
        cluster.Update([new CatalogInstance(new InstanceAddress(address, "db", "dc1"))], GatewayChoice.None);

        for (int i = 0; i < Suspicion.FailuresMin; i++)
        {
            var instance = (Instance)cluster.Balancer.Inspect()[0].Backend;
            cluster.NoteFailure(instance, new ConnectException(address, new SocketException((int)error)));
        }

        Assert.Equal(ejects, cluster.Balancer.Inspect()[0].EjectedFor > TimeSpan.Zero);
    }
}
