using System.Net;
using K8sConsul.Acl;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Reporting;
using K8sConsul.Server.Acl;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>Settings and rights that are valid, and are reported because they are most likely not meant.</summary>
public sealed class MistakeTests
{
    [Theory]
    [InlineData("api", "billing", 80, "the ID api is that of api (port 80) and of billing (port 80)")]
    [InlineData("", "api", 81, "the ID api is that of api (port 80) and of api (port 81)")]
    [InlineData("", "api", 80, null)]
    [InlineData("api-2", "api", 81, null)]
    public void A_service_that_replaces_another_is_reported(string id, string name, int port, string? error)
    {
        ServiceDefinition[] services =
        [
            new(new ServiceRecord { Node = "", Id = "", Service = "api", Port = 80 }),
            new(new ServiceRecord { Node = "", Id = id, Service = name, Port = port }),
        ];

        Assert.Equal(error, ConfigMistakes.FindDuplicateId(services));
    }

    [Theory]
    [InlineData("10.0.0.5", "127.0.0.1", null, "api has the address 127.0.0.1")]
    [InlineData("10.0.0.5", "localhost", null, "api has the address localhost")]
    [InlineData("10.0.0.5", "::1", "", "api-sidecar-proxy has the address ::1")]
    [InlineData("10.0.0.5", "127.0.0.1", "10.0.0.5", null)]
    [InlineData("10.0.0.5", "", null, null)]
    [InlineData("127.0.0.1", "127.0.0.1", null, null)]
    public void An_address_that_no_other_machine_reaches_is_reported(string node, string address, string? ofSidecar, string? error)
    {
        var service = new ServiceDefinition(new ServiceRecord { Node = "", Id = "", Service = "api", Address = address, Port = 80 })
        {
            Sidecar = ofSidecar is null ? null : new(new ServiceRecord { Node = "", Id = "", Service = "", Address = ofSidecar }),
        };

        Assert.Equal(error, ConfigMistakes.FindLoopbackAddress([service], IPAddress.Parse(node)));
    }

    [Theory]
    [InlineData(AclResource.Acl, AclAccess.Write, false, true)]
    [InlineData(AclResource.Acl, AclAccess.Write, true, true)]
    [InlineData(AclResource.Key, AclAccess.Write, false, true)]
    [InlineData(AclResource.Key, AclAccess.Write, true, false)]
    [InlineData(AclResource.Service, AclAccess.Read, false, false)]
    public void Only_wide_rights_of_the_anonymous_token_are_reported(AclResource resource, AclAccess access, bool allows, bool isReported)
    {
        var rights = Authorizer.Compile([AclRule.All(resource, access)], allows, "anonymous");

        Assert.Equal(isReported, AnonymousRights.FindError(rights) is not null);
    }

    [Fact]
    public void A_datacenter_without_ACLs_is_open_on_purpose() => Assert.Null(AnonymousRights.FindError(Authorizer.Unlimited));
}
