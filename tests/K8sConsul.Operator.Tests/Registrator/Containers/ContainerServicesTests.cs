using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Containers;

namespace K8sConsul.Registrator.Tests.Containers;

/// <summary>What gliderlabs/registrator registers for a container, rule by rule.</summary>
public sealed class ContainerServicesTests
{
    private static readonly ContainerHost Host = new("host1", "10.0.0.9", "ENGINE");

    private static readonly Container Web = new()
    {
        Id = "0123456789abcdef",
        Name = "web",
        Image = "registry:5000/acme/nginx:1.27",
        NetworkMode = "bridge",
        ExposedPorts = [new(80, "tcp")],
        Bindings = new Dictionary<ContainerPort, HostBinding?> { [new(80, "tcp")] = new("0.0.0.0", 8080) },
        Addresses = new SortedDictionary<string, string>(StringComparer.Ordinal) { ["bridge"] = "172.17.0.2" },
    };

    private static readonly Container Pair = Web with
    {
        Bindings = new Dictionary<ContainerPort, HostBinding?> { [new(80, "tcp")] = new("0.0.0.0", 8080), [new(53, "udp")] = new("0.0.0.0", 5353) },
    };

    [Fact]
    public void A_published_port_is_registered_at_the_host()
    {
        ServiceRegistration service = Assert.Single(Of(Web));
        Assert.Equal(("host1:web:80", "nginx", "10.0.0.9", 8080), (service.ID, service.Name, service.Address, service.Port));
        Assert.Empty(service.Tags!);
        Assert.Null(service.Check);
    }

    [Fact]
    public void Each_port_of_several_has_its_number_in_the_name_and_udp_in_id_and_tags()
    {
        ServiceRegistration[] services = Of(Pair);
        Assert.Equal(["host1:web:53:udp nginx-53 udp", "host1:web:80 nginx-80 "], services.Select(one => $"{one.ID} {one.Name} {string.Join(',', one.Tags!)}"));
    }

    [Theory]
    [InlineData("redis", "redis")]
    [InlineData("redis:7", "redis")]
    [InlineData("registry:5000/a/b/redis:7", "redis")]
    [InlineData("a/redis@sha256:0123", "redis")]
    public void A_service_is_called_as_its_image(string image, string name) => Assert.Equal(name, Of(Web with { Image = image })[0].Name);

    [Theory]
    [InlineData("SERVICE_NAME=api", "api-53 api-80")]
    [InlineData("SERVICE_80_NAME=api", "nginx-53 api")]
    [InlineData("SERVICE_80_NAME=api;SERVICE_NAME=all", "all-53 api")]
    [InlineData("SERVICE_NAME=all;SERVICE_80_NAME=api", "all-53 api")]
    [InlineData("SERVICE_IGNORE=false", "")]
    [InlineData("SERVICE_53_IGNORE=1", "nginx-80")]
    [InlineData("service_name=api", "nginx-53 nginx-80")]
    [InlineData("SERVICE_8080_NAME=api", "nginx-53 nginx-80")]
    [InlineData("SERVICE_NAME=", "nginx-53 nginx-80")]
    public void Names_come_from_the_settings(string environment, string names) =>
        Assert.Equal(names, string.Join(' ', Of(Pair with { Environment = environment.Split(';') }).Select(service => service.Name)));

    [Theory]
    [InlineData("SERVICE_ID=mine", "mine mine")]
    [InlineData("SERVICE_53_ID=dns", "dns host1:web:80")]
    public void An_id_replaces_all_of_the_usual_one(string environment, string ids) =>
        Assert.Equal(ids, string.Join(' ', Of(Pair with { Environment = [environment] }).Select(service => service.ID)));

    [Theory]
    [InlineData("a,b,c", "a|b|c")]
    [InlineData(@"a\,b,c", "a,b|c")]
    [InlineData(",a,,b,", "a|b")]
    [InlineData(" a ,b", " a |b")]
    [InlineData(@"a\b", @"a\b")]
    [InlineData("", "")]
    public void Tags_are_a_list_in_which_a_comma_can_be_escaped(string tags, string expected) =>
        Assert.Equal(expected, string.Join('|', Of(Web with { Environment = ["SERVICE_TAGS=" + tags] })[0].Tags!));

    [Fact]
    public void The_tags_of_a_port_replace_the_general_ones_and_forced_ones_follow()
    {
        Container container = Pair with { Environment = ["SERVICE_TAGS=a", "SERVICE_53_TAGS=b"], ForcedTags = ["x", "y"] };
        Assert.Equal(["b,x,y,udp", "a,x,y"], Of(container).Select(service => string.Join(',', service.Tags!)));
    }

    [Fact]
    public void A_label_wins_over_a_variable_of_the_same_name()
    {
        Container container = Web with
        {
            Environment = ["SERVICE_NAME=variable"],
            Labels = new Dictionary<string, string>(StringComparer.Ordinal) { ["SERVICE_NAME"] = "label" },
        };
        Assert.Equal("label", Of(container)[0].Name);
    }

    [Fact]
    public void Every_other_setting_is_metadata_and_so_are_those_of_checks()
    {
        Container container = Web with { Environment = ["SERVICE_REGION=eu", "SERVICE_80_Weight=3", "SERVICE_80=x", "SERVICE_CHECK_TTL=5s", "SERVICE_NAME=n", "OTHER=1"] };
        Assert.Equal(
            "80=x,check_ttl=5s,container-id=0123456789abcdef,docker-engine=ENGINE,managed-by=consul-registrator,region=eu,weight=3",
            string.Join(',', Of(container)[0].Meta!.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}={pair.Value}")));
    }

    [Fact]
    public void Metadata_that_Consul_refuses_is_left_out()
    {
        Container container = Web with { Environment = ["SERVICE_LONG=" + new string('x', 513), "SERVICE_A.B=c", "SERVICE_OK=1"] };
        Assert.Equal(["container-id", "docker-engine", "managed-by", "ok"], Of(container)[0].Meta!.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_unpublished_port_counts_only_with_internal()
    {
        Container container = Web with { Bindings = new Dictionary<ContainerPort, HostBinding?> { [new(80, "tcp")] = null } };
        Assert.Empty(Of(container));
        ServiceRegistration service = Assert.Single(Of(container, new ContainerOptions { Internal = true, HostAddress = "1.2.3.4" }));
        Assert.Equal(("172.17.0.2", 80), (service.Address, service.Port));
    }

    [Fact]
    public void With_host_networking_an_exposed_port_is_the_hosts()
    {
        Container container = Web with { NetworkMode = "host", Bindings = new Dictionary<ContainerPort, HostBinding?>() };
        ServiceRegistration service = Assert.Single(Of(container));
        Assert.Equal(("10.0.0.9", 80), (service.Address, service.Port));
    }

    [Fact]
    public void Explicit_wants_a_name()
    {
        var options = new ContainerOptions { Explicit = true };
        Assert.Empty(Of(Pair, options));
        Assert.Equal("dns", Assert.Single(Of(Pair with { Environment = ["SERVICE_53_NAME=dns"] }, options)).Name);
    }

    [Theory]
    [InlineData("0.0.0.0", "", "", "10.0.0.9")]
    [InlineData("192.168.0.1", "", "", "192.168.0.1")]
    [InlineData("192.168.0.1", "5.6.7.8", "", "5.6.7.8")]
    [InlineData("0.0.0.0", "5.6.7.8", "10.1.1.1/24", "10.1.1.1")]
    [InlineData("0.0.0.0", "", "10.1.1.2", "10.1.1.2")]
    public void The_address_is_the_labels_or_the_flags_or_the_bindings(string bound, string flag, string label, string expected)
    {
        Container container = Web with
        {
            Bindings = new Dictionary<ContainerPort, HostBinding?> { [new(80, "tcp")] = new(bound, 8080) },
            Labels = new Dictionary<string, string>(StringComparer.Ordinal) { ["address"] = label },
        };
        Assert.Equal(expected, Of(container, new ContainerOptions { HostAddress = flag, AddressLabel = "address" })[0].Address);
    }

    [Fact]
    public void In_a_network_of_its_own_a_container_has_that_networks_address()
    {
        Container container = Web with
        {
            NetworkMode = "shop",
            Addresses = new SortedDictionary<string, string>(StringComparer.Ordinal) { ["admin"] = "10.8.0.2", ["shop"] = "10.9.0.2" },
        };
        ServiceRegistration own = Of(container with { Environment = ["SERVICE_CHECK_TCP=true"] })[0];
        Assert.Equal(("10.9.0.2", 80, "10.9.0.2:80"), (own.Address, own.Port, own.Check!.TCP));
        ServiceRegistration published = Of(container, new ContainerOptions { HostAddress = "10.0.0.7" })[0];
        Assert.Equal(("10.0.0.7", 8080), (published.Address, published.Port));
        Assert.Equal("10.9.0.2", Of(container, new ContainerOptions { Internal = true })[0].Address);
    }

    [Fact]
    public void A_container_in_anothers_network_has_that_ones_address_unless_it_has_none()
    {
        Container guest = Web with
        {
            NetworkMode = "container:fedcba",
            Addresses = new SortedDictionary<string, string>(StringComparer.Ordinal),
            ExposedPorts = [new ContainerPort(80, "tcp")],
            Bindings = new Dictionary<ContainerPort, HostBinding?>(),
        };
        var services = new ContainerServices(new ContainerOptions(), Host);
        Assert.Equal("172.17.0.2", services.Of(guest, Web with { Id = "fedcba" }).Single().Address);
        Assert.Equal("10.0.0.9", services.Of(guest, guest with { Id = "fedcba", NetworkMode = "host" }).Single().Address);
    }

    /// <summary>Podman shows the pod's published ports on each of its containers.</summary>
    [Theory]
    [InlineData("", false, "10.0.0.9:8080")]
    [InlineData("10.0.0.7", false, "10.0.0.7:8080")]
    [InlineData("10.0.0.7", true, "172.17.0.2:80")]
    public void A_published_port_of_a_pod_follows_the_usual_rules(string hostAddress, bool isInternal, string expected)
    {
        var services = new ContainerServices(new ContainerOptions { HostAddress = hostAddress, Internal = isInternal }, Host);

        ServiceRegistration member = services.Of(Web with { NetworkMode = "container:fedcba" }, Web with { Id = "fedcba" }).Single();

        Assert.Equal(expected, $"{member.Address}:{member.Port}");
    }

    [Theory]
    [InlineData("CHECK_HTTP=/up", "HTTP=http://10.0.0.9:8080/up Interval=10s")]
    [InlineData("CHECK_HTTP=/up;CHECK_HTTP_METHOD=HEAD;CHECK_TIMEOUT=2s;CHECK_INTERVAL=5s", "HTTP=http://10.0.0.9:8080/up Method=HEAD Interval=5s Timeout=2s")]
    [InlineData("CHECK_HTTPS=/up;CHECK_HTTPS_METHOD=GET", "HTTP=https://10.0.0.9:8080/up Method=GET Interval=10s")]
    [InlineData("CHECK_CMD=/bin/true", "Args=check-cmd,0123456789ab,80,/bin/true Interval=10s")]
    [InlineData("CHECK_SCRIPT=nc $SERVICE_IP $SERVICE_PORT", "Args=sh,-c,nc 10.0.0.9 8080 Interval=10s")]
    [InlineData("CHECK_TTL=30s", "TTL=30s")]
    [InlineData("CHECK_TCP=false", "TCP=10.0.0.9:8080 Interval=10s")]
    [InlineData("CHECK_GRPC=true", "GRPC=10.0.0.9:8080 Interval=10s")]
    [InlineData("CHECK_GRPC=true;CHECK_GRPC_USE_TLS=true;CHECK_TLS_SKIP_VERIFY=true", "GRPC=10.0.0.9:8080 TLS SkipVerify Interval=10s")]
    [InlineData("CHECK_GRPC=true;CHECK_TLS_SKIP_VERIFY=true", "GRPC=10.0.0.9:8080 Interval=10s")]
    [InlineData("CHECK_TCP=true;CHECK_TTL=30s;CHECK_HTTP=/up", "HTTP=http://10.0.0.9:8080/up Interval=10s")]
    [InlineData("CHECK_TCP=true;CHECK_INITIAL_STATUS=passing;CHECK_DEREGISTER_AFTER=1h", "TCP=10.0.0.9:8080 Interval=10s Status=passing After=1h")]
    [InlineData("80_CHECK_HTTP=/port;CHECK_HTTP=/all", "HTTP=http://10.0.0.9:8080/port Interval=10s")]
    [InlineData("CHECK_INTERVAL=10s", "")]
    public void The_first_kind_of_check_that_is_set_is_made(string settings, string expected)
    {
        CheckRegistration? check = Of(Web with { Environment = [.. settings.Split(';').Select(setting => "SERVICE_" + setting)] })[0].Check;
        Assert.Equal(expected, check is null ? string.Empty : Text(check));
    }

    private static string Text(CheckRegistration check) => string.Join(' ', new[]
    {
        check.HTTP is null ? null : "HTTP=" + check.HTTP,
        check.TCP is null ? null : "TCP=" + check.TCP,
        check.GRPC is null ? null : "GRPC=" + check.GRPC,
        check.TTL is null ? null : "TTL=" + check.TTL,
        check.Args is null ? null : "Args=" + string.Join(',', check.Args),
        check.Method is null ? null : "Method=" + check.Method,
        check.GRPCUseTLS ? "TLS" : null,
        check.TLSSkipVerify ? "SkipVerify" : null,
        check.Interval is null ? null : "Interval=" + check.Interval,
        check.Timeout is null ? null : "Timeout=" + check.Timeout,
        check.Status is null ? null : "Status=" + check.Status,
        check.DeregisterCriticalServiceAfter is null ? null : "After=" + check.DeregisterCriticalServiceAfter,
    }.OfType<string>());

    private static ServiceRegistration[] Of(Container container, ContainerOptions? options = null) =>
        [.. new ContainerServices(options ?? new ContainerOptions(), Host).Of(container, networkOwner: null)];
}
