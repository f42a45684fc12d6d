using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf.Reflection;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.RpcServer;

public sealed class RpcAuthorizationTests
{
    [Fact]
    public void Every_method_states_its_callers_and_others_are_refused()
    {
        var check = new RpcAuthorization(FakePeers.Options, NullLogger<RpcAuthorization>.Instance);
        string[] methods =
        [
            .. from property in typeof(RpcHost).Assembly.GetTypes().SelectMany(type => type.GetProperties())
               where property.PropertyType == typeof(ServiceDescriptor)
               from method in ((ServiceDescriptor)property.GetValue(null)!).Methods
               select $"/{method.Service.FullName}/{method.Name}",
        ];

        Assert.NotEmpty(methods);
        Assert.All(methods, method => Assert.Null(check.FindRefusal(method, certificate: null)));
        Assert.NotNull(check.FindRefusal(methods[0] + "Unlisted", certificate: null));
    }

    [Theory]
    [InlineData("127.0.0.1", "CN=server", true)]
    [InlineData("127.0.0.1", "CN=client", false)]
    [InlineData("127.0.0.2", "CN=server", false)]
    public void A_client_agent_at_the_address_of_a_server_is_no_server(string address, string subject, bool isServer)
    {
        RpcHostOptions options = FakePeers.Options with
        {
            IsServer = static caller => caller.Equals(IPAddress.Loopback),
            IsAutoEncryptCertificate = static shown => shown.Subject == "CN=client",
        };
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest(subject, key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        ConnectionInfo connection = new DefaultHttpContext().Connection;
        connection.RemoteIpAddress = IPAddress.Parse(address);
        connection.ClientCertificate = certificate;

        Assert.Equal(isServer, RpcAuthorization.IsFromServer(options, connection));
    }
}
