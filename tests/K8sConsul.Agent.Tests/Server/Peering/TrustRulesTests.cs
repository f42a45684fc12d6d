using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Peering;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Peering;

public sealed class TrustRulesTests
{
    private static readonly AgentCaRecord Authority = CaTransitions.CreateAgentOnlyKey("east", DateTimeOffset.UtcNow);
    private static readonly PeeringRecord East = new() { Name = "east", State = PeeringState.Active };
    private static readonly PeeringRecord West = new() { Name = "west", State = PeeringState.Active, PeerTrustDomain = "west.consul" };
    private static readonly TrustBundle Own = new() { TrustDomain = "own.consul", HasMeshGateway = true };
    private static readonly TrustBundle Sent = new() { TrustDomain = "east.consul", Roots = Authority.Certificate, PeerName = "home" };

    [Fact]
    public void Only_the_certificates_are_stored_and_the_same_bundle_changes_nothing()
    {
        TrustBundle sent = Sent with { TrustDomain = "East.consul", Roots = $"text\n{Authority.Certificate}\n{Authority.Key}" };

        PeeringRecord stored = TrustRules.Adopt(East, sent, Own, [East, West]);

        Assert.Equal(("east.consul", "home"), (stored.PeerTrustDomain, stored.NameAtPeer));
        Assert.Equal(Authority.Certificate.Trim(), stored.PeerRoots.Trim());
        Assert.Equal((FormatVersion.Peerings, FormatVersion.Release21), (East.RequiredVersion(), stored.RequiredVersion()));
        Assert.Equal(stored, TrustRules.Adopt(stored, Sent, Own, [stored, West]));
    }

    [Theory]
    [InlineData("own.consul", "both clusters have")]
    [InlineData("OWN.consul", "both clusters have")]
    [InlineData("west.consul", "another peering has")]
    [InlineData("West.Consul", "another peering has")]
    [InlineData("own.consul/ns/default/dc/dc1/svc/web", "is invalid")]
    [InlineData("own.consul:1", "is invalid")]
    [InlineData("a b", "is invalid")]
    public void A_trust_domain_must_be_valid_and_unused(string claimed, string error)
    {
        var refusal = Assert.Throws<ApiRefusedException>(() => TrustRules.Adopt(East, Sent with { TrustDomain = claimed }, Own, [West]));

        Assert.Contains(error, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_keeps_its_trust_domain_until_the_peering_is_established_again()
    {
        PeeringRecord stored = TrustRules.Adopt(East, Sent, Own, []);
        TrustBundle changed = Sent with { TrustDomain = "free.consul" };

        var refusal = Assert.Throws<ApiRefusedException>(() => TrustRules.Adopt(stored, changed, Own, [stored]));

        Assert.Contains("has changed from east.consul to free.consul", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("free.consul", TrustRules.Adopt(stored.WithoutTrust(), changed, Own, []).PeerTrustDomain);
    }

    [Fact]
    public void A_bundle_needs_roots_and_a_name_for_this_cluster()
    {
        TrustBundle[] invalid =
        [
            Sent with { Roots = "" },
            Sent with { Roots = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" },
            Sent with { PeerName = "" },
            Sent with { PeerName = "a.b" },
            Sent with { TrustDomain = new string('a', 200) },
        ];

        Assert.All(invalid, sent => Assert.Throws<ApiRefusedException>(() => TrustRules.Adopt(East, sent, Own, [])));
    }

    [Theory]
    [InlineData("own.consul", false, "east.consul", false, false)]
    [InlineData("own.consul", false, "east.consul", true, true)]
    [InlineData("own.consul", true, "east.consul", false, true)]
    [InlineData("own.consul", true, "", false, false)]
    [InlineData("", false, "east.consul", true, false)]
    public void Roots_are_first_stored_when_both_have_a_mesh_and_one_has_a_gateway(
        string ours, bool weHaveGateway, string theirs, bool theyHaveGateway, bool isStored)
    {
        var own = new TrustBundle { TrustDomain = ours, HasMeshGateway = weHaveGateway };

        PeeringRecord next = TrustRules.Adopt(East, Sent with { TrustDomain = theirs, HasMeshGateway = theyHaveGateway }, own, []);

        Assert.Equal(isStored, next != East);
    }

    [Fact]
    public void A_peer_may_call_from_our_first_gateway_on_and_not_because_of_its_own()
    {
        TrustBundle sent = Sent with { HasMeshGateway = true };
        TrustBundle withoutGateway = Own with { HasMeshGateway = false };

        PeeringRecord before = TrustRules.Adopt(East, sent, withoutGateway, []);
        PeeringRecord during = TrustRules.Adopt(before, sent, Own, []);
        PeeringRecord after = TrustRules.Adopt(during, sent, withoutGateway, []);

        Assert.Equal((false, true, true), (before.MayCallServices, during.MayCallServices, after.MayCallServices));
    }

    [Fact]
    public void Stored_roots_follow_a_rotation_while_no_gateway_is_registered()
    {
        PeeringRecord stored = East with { PeerTrustDomain = "east.consul", PeerRoots = "earlier" };

        Assert.NotEqual("earlier", TrustRules.Adopt(stored, Sent, Own with { HasMeshGateway = false }, [stored]).PeerRoots);
    }
}
