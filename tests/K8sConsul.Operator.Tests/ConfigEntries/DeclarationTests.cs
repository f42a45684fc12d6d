using System.Text.Json;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Mesh;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.ConfigEntries;

public sealed class DeclarationTests
{
    [Theory]
    [InlineData("ServiceRouter", "shop/api--shop", "{}", null)]
    [InlineData("ServiceRouter", "shop/cart", "{}", null)]
    [InlineData("ServiceRouter", "default/api", "{}", null)]
    [InlineData("ServiceRouter", "consul/cart", "{}", null)]
    [InlineData("ProxyDefaults", "consul/global", "{}", null)]
    [InlineData("ServiceRouter", "shop/api", "{}", "Forbidden")]
    [InlineData("ServiceResolver", "default/cart", "{}", "Forbidden")]
    [InlineData("ServiceSplitter", "shop/api--other--shop", "{}", "Forbidden")]
    [InlineData("ServiceIntentions", "default/api", "{'destination': {'name': 'CART'}}", "Forbidden")]
    [InlineData("ServiceIntentions", "default/api", "{'destination': {'name': '*'}}", "Forbidden")]
    [InlineData("ServiceDefaults", "shop/cart", "{'Destination': {'port': 443}}", "Forbidden")]
    [InlineData("TerminatingGateway", "shop/cart", "{}", "Forbidden")]
    [InlineData("ProxyDefaults", "default/global", "{}", "Forbidden")]
    [InlineData("ServiceIntentions", "shop/cart", "{'destination': 'cart'}", "InvalidSpec")]
    [InlineData("JWTProvider", "consul/okta", "{}", null)]
    [InlineData("JWTProvider", "shop/cart", "{}", "Forbidden")]
    [InlineData("SamenessGroup", "consul/all", "{}", "Unsupported")]
    public void A_namespace_configures_only_its_own_services(string kind, string key, string spec, string? reason) =>
        Assert.Equal(reason, ResourceRules.Refusals([Declare(kind, key, spec)], Cluster("main")).Values.SingleOrDefault()?.Reason);

    [Theory]
    [InlineData("IngressGateway", "door", "{'listeners': [{'port': 8443, 'services': [{'name': 'a'}]}]}", null)]
    [InlineData("IngressGateway", "door", "{'listeners': [{'port': 9000, 'services': [{'name': 'a'}]}]}", "lacks port 9000")]
    [InlineData("IngressGateway", "elsewhere", "{'listeners': [{'port': 9000, 'services': [{'name': 'a'}]}]}", null)]
    [InlineData("IngressGateway", "egress", "{}", "is of the kind terminating-gateway")]
    [InlineData("IngressGateway", "dns", "{}", "is not applied")]
    [InlineData("TerminatingGateway", "egress", "{'services': [{'name': 'a'}, {'name': 'b', 'caFile': '/consul/userconfig/ca/a'}]}", null)]
    [InlineData("TerminatingGateway", "egress", "{'services': [{'name': 'a', 'caFile': '/consul/userconfig/ca2/a'}]}", "in no volume")]
    [InlineData("TerminatingGateway", "egress", "{'services': [{'name': 'a', 'caFile': '/consul/userconfig/ca/../a'}]}", "in no volume")]
    [InlineData("TerminatingGateway", "egress", "{'services': [{'name': 'a', 'caFile': '/etc/ssl/certs/ca-certificates.crt'}]}", null)]
    [InlineData(
        "TerminatingGateway",
        "egress",
        "{'services': [{'name': 'a', 'caFile': '/etc/ssl/certs/a', 'certFile': '/etc/ssl/certs/b', 'keyFile': '/etc/ssl/certs/c'}]}",
        "/etc/ssl/certs/b is in no volume")]
    [InlineData("ServiceDefaults", "door", "{}", null)]
    public void The_resource_of_a_gateway_must_fit_the_pods_that_the_operator_runs(string kind, string name, string spec, string? cause)
    {
        ConsulCluster cluster = Cluster("main");
        cluster.Spec.Gateways = new GatewaysSpec
        {
            Ingress = [new() { Name = "door" }, new() { Name = "dns" }],
            Terminating = [new() { Name = "egress", Volumes = [new() { Name = "ca" }] }],
        };

        SyncResult? mismatch = GatewayEntryCheck.FindMismatch(Declare(kind, "consul/" + name, spec), cluster);

        Assert.Equal(cause is null ? null : "GatewayMismatch", mismatch?.Reason);
        Assert.Contains(cause ?? "", mismatch?.Message ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/", "Permissions[1] of web does not guard all its requests: Permissions[0] of web has precedence, and takes GET /a")]
    [InlineData("/b", "")]
    public void A_permission_without_effect_gives_a_warning(string allowed, string expected)
    {
        string permissions = $"{{'action': 'allow', 'http': {{'pathPrefix': '{allowed}'}}}}, "
            + "{'action': 'deny', 'http': {'pathPrefix': '/a'}}";
        string spec = $"{{'destination': {{'name': 'api'}}, 'sources': [{{'name': 'web', 'permissions': [{permissions}]}}]}}";

        Assert.Equal(expected, ResourceWarnings.Of(Declare("ServiceIntentions", "consul/api", spec)));
    }

    [Fact]
    public void The_Mesh_resource_decides_which_paths_a_request_can_have()
    {
        const string Source = "{'name': 'web', 'permissions': [{'action': 'deny', 'http': {'pathPrefix': '/a//b'}}]}";
        Declaration api = Declare("ServiceIntentions", "consul/api", "{'destination': {'name': 'api'}, 'sources': [" + Source + "]}");
        Declaration mesh = Declare("Mesh", "consul/mesh", "{'http': {'incoming': {'requestNormalization': {'mergeSlashes': true}}}}");

        Assert.Empty(ResourceWarnings.Of(api));
        Assert.Contains("as \"/a/b\"", ResourceWarnings.Of(api, mesh), StringComparison.Ordinal);
    }

    [Fact]
    public void A_gateway_with_a_mismatch_still_owns_its_entry()
    {
        ConsulCluster cluster = Cluster("main");
        cluster.Spec.Gateways = new GatewaysSpec { Ingress = [new() { Name = "door" }] };
        Declaration door = Declare("IngressGateway", "consul/door", "{'listeners': [{'port': 9000, 'services': [{'name': 'a'}]}]}");
        string message = GatewayEntryCheck.FindMismatch(door, cluster)!.Message;

        door.Resource.Status = new MeshResourceStatus { Conditions = [new() { Type = SyncResult.Synced, Message = message }] };

        Assert.True(SyncStatus.WasSynced(door, cluster));
        Assert.False(SyncStatus.WasSynced(door, Cluster("other")));
    }

    [Fact]
    public void The_oldest_allowed_resource_wins()
    {
        Declaration[] all =
        [
            Declare("ServiceRouter", "consul/cart", day: 3), Declare("ServiceRouter", "shop/cart", day: 2),
            Declare("ServiceRouter", "other/cart", day: 1), Declare("ServiceDefaults", "shop/cart", day: 4),
        ];
        Dictionary<Declaration, SyncResult> refusals = ResourceRules.Refusals(all, Cluster("main"));
        Assert.Equal(["Duplicate", null, "Forbidden", null], all.Select(one => refusals.GetValueOrDefault(one)?.Reason));
    }

    [Theory]
    [InlineData("shop", null, "a")]
    [InlineData("shop", "consul/b", "NoCluster")]
    [InlineData("both", null, "AmbiguousCluster")]
    [InlineData("both", "consul/b", "b")]
    [InlineData("consul", "a", "a")]
    [InlineData("other", null, "NoCluster")]
    public void A_resource_belongs_to_the_only_cluster_that_fits(string inNamespace, string? annotation, string expected)
    {
        ConsulCluster[] clusters = [Cluster("a", ["shop", "both"]), Cluster("b", ["both"]), new() { Metadata = new() { Name = "plain" } }];
        Declaration one = Declare("ServiceRouter", inNamespace + "/cart");
        if (annotation is not null)
        {
            one.Resource.Metadata.Annotations =
                new Dictionary<string, string>(StringComparer.Ordinal) { [MeshAnnotations.Cluster] = annotation };
        }

        string? chosen = ResourceRules.ClusterOf(one, clusters, MeshClaims.None)?.Metadata.Name;
        Assert.Equal(expected, chosen ?? ResourceRules.WhyUnassigned(one, clusters, MeshClaims.None).Reason);
    }

    [Theory]
    [InlineData("ServiceDefaults", "{'protocl': 'http'}", "protocl")]
    [InlineData("ServiceDefaults", "{'NAME': 'other'}", "spec.NAME")]
    [InlineData("ServiceDefaults", "{'kind': 'proxy-defaults'}", "spec.kind")]
    [InlineData("ServiceDefaults", "{'meta': {'a': 'b'}}", "spec.meta")]
    [InlineData("ServiceRouter", "{'routes': [{'match': {'http': {'pathPrefx': '/a'}}}]}", "pathPrefx")]
    [InlineData("ServiceSplitter", "{'splits': [{'weight': 90}]}", "100")]
    [InlineData("ProxyDefaults", "{}", "global")]
    [InlineData("ServiceIntentions", "{'destination': {'name': 'a', 'namespace': 'b'}}", "spec.destination.namespace")]
    [InlineData("ServiceIntentions", "{'destination': {'name': 'a', 'peer': 'b'}}", "spec.destination.peer")]
    [InlineData("Registration", "{'node': 'n', 'service': {'name': 'a', 'prot': 1}}", "spec.service.prot")]
    [InlineData("Registration", "{'node': 'n', 'service': {'name': 'a'}, 'check': {'nots': ''}}", "spec.check.nots")]
    [InlineData("Registration", "{'node': 'n', 'service': {'name': 'a'}, 'datacenter': 'dc2'}", "spec.datacenter")]
    public void An_invalid_spec_is_refused_with_its_cause(string kind, string spec, string expected)
    {
        Declaration one = Declare(kind, "shop/cart", spec);
        ReconcileException refusal = Assert.Throws<ReconcileException>(
            object? () => one.Kind.EntryKind is null ? SpecTranslation.ToRegistration(one, "dc1") : SpecTranslation.ToEntry(one));
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Registration", "/db", true, true)]
    [InlineData("Registration", "/db", false, false)]
    [InlineData("ServiceDefaults", "consul/db", true, false)]
    public void Without_a_mesh_a_cluster_with_external_checks_takes_registrations(string kind, string key, bool hasChecks, bool isTaken)
    {
        ConsulCluster cluster = Cluster("main");
        cluster.Spec = new() { ExternalChecks = new() { Enabled = hasChecks } };
        Assert.Equal(isTaken, ResourceRules.ClusterOf(Declare(kind, key), [cluster], MeshClaims.None) is not null);
    }

    [Fact]
    public void Keys_of_maps_keep_their_spelling()
    {
        const string Spec = "{'splits': [{'weight': 100, 'requestHeaders': {'set': {'x_Team': 'a'}}}]}";
        ConfigEntry entry = SpecTranslation.ToEntry(Declare("ServiceSplitter", "shop/cart", Spec));
        Assert.Equal(["x_Team"], Assert.IsType<ServiceSplitterEntry>(entry).Splits[0].RequestHeaders!.Set.Keys);
    }

    [Theory]
    [InlineData("'intervalDuration': '10s'", false)]
    [InlineData("'deregisterCriticalServiceAfterDuration': '1m'", true)]
    public void Turning_on_external_checks_rewrites_only_a_registration_that_the_servers_would_remove(string field, bool isRewritten)
    {
        Declaration one = Declare(
            "Registration", "/db", $$"""{'node': 'n', 'service': {'name': 'db'}, 'check': {'name': 'c', 'definition': { {{field}} } } }""");
        ConsulCluster cluster = Cluster("main");
        string before = Hash();
        cluster.Spec.ExternalChecks = new() { Enabled = true };

        Assert.Equal(isRewritten, Hash() != before);
        Assert.Null(RegistrationStore.RegistrationOf(one, cluster).Checks![0].Definition!.DeregisterCriticalServiceAfter);

        string Hash() => RegistrationStore.RegistrationOf(one, cluster).Service!.Meta!["k8s-spec-hash"];
    }

    [Theory]
    [InlineData("PeeringAcceptor", "consul", true, true)]
    [InlineData("PeeringDialer", "consul", true, true)]
    [InlineData("PeeringAcceptor", "shop", true, false)]
    [InlineData("PeeringDialer", "shop", true, false)]
    [InlineData("PeeringAcceptor", "consul", false, false)]
    [InlineData("PeeringDialer", "consul", false, false)]
    public void A_peering_counts_only_beside_a_cluster_that_has_turned_them_on(string kind, string inNamespace, bool isEnabled, bool counts)
    {
        ConsulCluster cluster = Cluster("main");
        cluster.Spec.Peering = new() { Enabled = isEnabled };
        Declaration one = Declare(kind, inNamespace + "/west");

        Assert.Equal(counts, ResourceRules.ClusterOf(one, [cluster], MeshClaims.None) is not null);
        string message = ResourceRules.WhyUnassigned(one, [cluster], MeshClaims.None).Message;
        Assert.True(counts || message.Contains("spec.peering.enabled", StringComparison.Ordinal));
    }

    [Fact]
    public void An_acceptor_and_a_dialer_cannot_share_a_name()
    {
        Declaration[] both = [Declare("PeeringAcceptor", "consul/west", day: 2), Declare("PeeringDialer", "consul/west", day: 1)];

        Assert.Equal("Duplicate", Assert.Single(ResourceRules.Refusals(both, Cluster("main")), it => it.Key == both[0]).Value.Reason);
    }

    [Theory]
    [InlineData("{}", "1", "spec.peer is required")]
    [InlineData("{'peer': {'secret': {'name': 'a'}}}", "1", "key is required")]
    [InlineData("{'peer': {'secret': {'name': '..', 'key': 'k'}}}", "1", "name is required")]
    [InlineData("{'peer': {'secret': {'name': 'a', 'key': 'k', 'namespace': 'b'}}}", "1", "spec.peer.secret.namespace")]
    [InlineData("{'peer': {'secret': {'name': 'a', 'key': 'k', 'backend': 'vault'}}}", "1", "must be kubernetes")]
    [InlineData("{'peer': {'secret': {'name': 'a', 'key': 'k'}}}", "-1", "whole number")]
    public void An_invalid_peering_names_its_mistake(string spec, string version, string cause)
    {
        Declaration one = Declare("PeeringDialer", "consul/west", spec);
        one.Resource.Metadata.Annotations = new Dictionary<string, string> { [PeeringRequest.VersionAnnotation] = version };

        Assert.Contains(cause, Assert.Throws<ReconcileException>(() => PeeringRequest.Of(one)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ProxyDefaults", "consul/global")]
    [InlineData("ServiceResolver", "shop/cart")]
    public void The_preference_for_a_zone_reaches_the_entry(string kind, string key)
    {
        ConfigEntry entry = SpecTranslation.ToEntry(Declare(kind, key, "{'prioritizeByLocality': {'mode': 'failover'}}"));

        JsonElement written = JsonElement.Parse(MeshJson.Serialize(entry));
        Assert.Equal("failover", written.GetProperty("PrioritizeByLocality").GetProperty("Mode").GetString());
    }

    private static Declaration Declare(string kind, string key, string spec = "{}", int day = 0) => new(
        ResourceKind.All.Single(known => known.Name == kind),
        new MeshResource
        {
            Metadata = new()
            {
                NamespaceProperty = key.Split('/')[0], Name = key.Split('/')[1], CreationTimestamp = DateTime.UnixEpoch.AddDays(day),
            },
            Spec = JsonElement.Parse(spec.Replace('\'', '"')),
        });

    private static ConsulCluster Cluster(string name, string[]? namespaces = null) => new()
    {
        Metadata = new() { NamespaceProperty = "consul", Name = name },
        Spec = new()
        {
            Mesh = new() { Enabled = true, Namespaces = namespaces, Identities = [new() { Namespace = "shop", Services = ["cart"] }] },
        },
    };
}
