using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.SelfService;

namespace K8sConsul.Operator.Tests.SelfService;

public sealed class ResourceRuleTests
{
    [Theory]
    [InlineData("shop", """key_prefix "shop/" { policy = "write" }""", null)]
    [InlineData("shop", """{"key_prefix": {"shop/": {"policy": "list"}}}""", null)]
    [InlineData("shop", """key_prefix "" { policy = "deny" }""", null)]
    [InlineData("shop", """service "web--shop-sidecar-proxy" { policy = "write" }""", null)]
    [InlineData("shop", """key_prefix "shop" { policy = "read" }""", "Forbidden")]
    [InlineData("shop", """service "shop-web--bank" { policy = "write" }""", "Forbidden")]
    [InlineData("shop", """service_prefix "shop-" { policy = "write" }""", "Forbidden")]
    [InlineData("shop", """service "other" { policy = "read" intentions = "write" }""", "Forbidden")]
    [InlineData("shop", """partition "a" { acl = "write" }""", "InvalidSpec")]
    [InlineData("shop", "acl = \"read\"", "Forbidden")]
    [InlineData("bank", "", "Forbidden")]
    [InlineData("consul", "acl = \"write\"", null)]
    public void A_policy_is_judged_by_its_parsed_rules(string inNamespace, string rules, string? reason) => Assert.Equal(
        reason,
        ReasonOf(() => AclAdmission.Check(new ConsulPolicySpec { Rules = rules }, new AccessGrant(Cluster("consul"), inNamespace))));

    [Theory]
    [InlineData("web", null)]
    [InlineData("web-sidecar-proxy", null)]
    [InlineData("consul", "Forbidden")]
    [InlineData("Consul", "Forbidden")]
    [InlineData("ledger", "Forbidden")]
    [InlineData("ledger-Sidecar-Proxy", "Forbidden")]
    public void A_wildcard_gives_the_default_namespace_of_the_mesh_no_reserved_name(string service, string? reason)
    {
        ConsulCluster cluster = Cluster("consul");
        cluster.Spec.Mesh!.DefaultNamespace = "shop";
        cluster.Spec.Mesh.Identities = [new() { Namespace = "bank", Services = ["ledger"] }];
        cluster.Spec.Access![0].Write!.Services = ["*"];
        var policy = new ConsulPolicySpec { Rules = $$"""service "{{service}}" { policy = "write" }""" };
        Assert.Equal(reason, ReasonOf(() => AclAdmission.Check(policy, new AccessGrant(cluster, "shop"))));
    }

    [Theory]
    [InlineData("web", null)]
    [InlineData("", "InvalidSpec")]
    [InlineData("my account", "InvalidSpec")]
    [InlineData("\"web\"", "InvalidSpec")]
    public void A_binding_takes_only_names_of_accounts(string account, string? reason) => Assert.Equal(
        reason, ReasonOf(() => AclAdmission.Check(new ConsulBindingSpec { ServiceAccounts = [account] }, ShopGrant())));

    [Theory]
    [InlineData("shop/a/", null)]
    [InlineData("shop-admin/", "Forbidden")]
    [InlineData("shop/../bank/", "InvalidSpec")]
    [InlineData("shop/a", "InvalidSpec")]
    public void Keys_stay_below_a_granted_prefix(string prefix, string? reason) => Assert.Equal(
        reason, ReasonOf(() => KeyRules.Check(new ConsulKeysSpec { Prefix = prefix, From = new() { Secret = "a" } }, ShopGrant())));

    [Theory]
    [InlineData(KeyRules.KeysMax, 1, null)]
    [InlineData(KeyRules.KeysMax + 1, 1, "TooLarge")]
    [InlineData(1, KeyRules.BytesMax, "TooLarge")]
    public void Keys_must_fit_into_one_transaction(int keys, int bytes, string? reason) => Assert.Equal(
        reason, ReasonOf(() => KeyRules.Expand("shop/", Enumerable.Range(0, keys).Select(key => ($"{key}", new byte[bytes])))));

    [Theory]
    [InlineData("db/port", "db__port")]
    [InlineData("a/_b", "a___b")]
    [InlineData("a_/b", null)]
    [InlineData("db__port", null)]
    [InlineData("a b", null)]
    [InlineData("..a", null)]
    public void No_two_keys_share_an_entry(string key, string? entry) => Assert.Equal(entry, KeyRules.EntryOf(key));

    [Fact]
    public void Different_resources_get_different_valid_names()
    {
        ObjectKey[] keys =
            [new("c", "a--b"), new("b--c", "a"), new("c", "a.b"), new("c", "a-b"), new("c", new('a', 253)), new("d", new('a', 253))];
        string[] names =
        [
            .. from key in keys
               from kind in (string[])[nameof(ConsulRole), nameof(ConsulBinding)]
               from isSecondary in (bool[])[false, true]
               select new OwnerMark("dc1", "uid", kind, key).ObjectName(isSecondary),
        ];
        Assert.Distinct(names);
        Assert.All(names, name => Assert.Matches("^[a-z0-9_-]{1,128}$", name));
        Assert.Contains("a-b--c", names);
    }

    [Fact]
    public void Only_the_end_of_a_description_is_its_mark()
    {
        var mark = new OwnerMark("dc1", "uid", nameof(ConsulToken), new ObjectKey("shop", "web"));
        OwnerMark other = mark with { Resource = new ObjectKey("bank", "web") };
        Assert.Equal(mark, OwnerMark.Parse(mark.AppendTo(other.ToString())));
        Assert.Null(OwnerMark.Parse(mark + " and more"));
        Assert.True(mark.HasSameResource(mark with { ClusterUid = "earlier" }));
        Assert.False(mark.HasSameResource(mark with { Datacenter = "dc2" }));
    }

    [Theory]
    [InlineData(null, null, null)]
    [InlineData(null, "consul/a", "a")]
    [InlineData(null, "consul/gone", null)]
    [InlineData("b", "consul/a", "b")]
    [InlineData("consul/b", null, "b")]
    public void A_resource_stays_with_its_cluster_until_it_names_another(string? named, string? previous, string? expected)
    {
        var token = new ConsulToken
        {
            Metadata = new() { Name = "web", NamespaceProperty = "shop" },
            Spec = new() { Cluster = named },
            Status = new() { Cluster = previous },
        };
        Assert.Equal(expected, ClusterChoice.Of(token, [Cluster("a"), Cluster("b")])?.Metadata.Name);
    }

    private static string? ReasonOf(Action check) =>
        Record.Exception(check) is { } refusal ? Assert.IsType<ReconcileException>(refusal).Reason : null;

    private static AccessGrant ShopGrant() => new(Cluster("consul"), "shop");

    private static ConsulCluster Cluster(string name)
    {
        var access = new AccessSpec
        {
            Namespaces = ["shop"],
            Read = new() { Services = ["*"] },
            Write = new() { KeyPrefixes = ["$NAMESPACE/"], Services = ["$NAMESPACE-*", "*--$NAMESPACE"] },
        };
        return new ConsulCluster
        {
            Metadata = new() { Name = name, NamespaceProperty = "consul" },
            Spec = new() { Mesh = new() { Enabled = true }, Access = [access] },
        };
    }
}
