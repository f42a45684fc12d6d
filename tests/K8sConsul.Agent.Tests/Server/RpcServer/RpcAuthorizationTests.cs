using Google.Protobuf.Reflection;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.RpcServer;

public sealed class RpcAuthorizationTests
{
    [Fact]
    public void Every_method_states_its_callers_and_others_are_refused()
    {
        var check = new RpcAuthorization(new RpcHostOptions { EndPoint = FakePeers.AnyPort }, NullLogger<RpcAuthorization>.Instance);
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
}
