using System.Text;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Local;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;
using static K8sConsul.Agent.Tests.Local.Define;

namespace K8sConsul.Agent.Tests.Local;

/// <summary>The rules of definitions. All texts but those of later versions were printed by Consul 1.8.7.</summary>
public sealed class DefinitionTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static TheoryData<CheckDefinitionRecord, string?> Checks => new()
    {
        { new(), "TTL must be > 0 for TTL checks" },
        { new() { Ttl = Second }, null },
        { new() { Ttl = -Second }, "TTL must be > 0 for TTL checks" },
        { new() { Ttl = Second, Interval = Second }, "Interval and TTL cannot both be specified" },
        { new() { Ttl = Second, Http = "x" }, "Interval must be > 0 for Script, HTTP, or TCP checks" },
        { new() { Http = "x", Interval = -Second }, "Interval must be > 0 for Script, HTTP, or TCP checks" },
        { new() { Http = "x", Interval = Second, AliasService = "x" }, "Interval cannot be set for Alias checks" },
        { new() { Ttl = Second, AliasService = "x" }, "TTL must be not be set for Alias checks" },
        { new() { Interval = Second, AliasService = "x" }, null },
        { new() { AliasNode = "x" }, null },
        { new() { Ttl = Second, OutputMaxSize = -1 }, "MaxOutputMaxSize must be positive" },
        { new() { DockerContainerId = "abc", Interval = Second }, "TTL must be > 0 for TTL checks" },
        { new() { DockerContainerId = "abc", ScriptArgs = ["x"], Interval = Second }, null },
        { new() { Http = "x", Tcp = "y", Interval = Second }, null },
        { new() { Ttl = Second, SuccessBeforePassing = -3 }, null },
        { new() { Interval = Second }, "TTL must be > 0 for TTL checks" },
        { new() { Tcp = "x", Interval = Second, FailuresBeforeWarning = 2, FailuresBeforeCritical = 1 }, "FailuresBeforeWarning can't be higher than FailuresBeforeCritical" },
    };

    [Theory]
    [MemberData(nameof(Checks))]
    public void A_check_breaks_the_first_rule_that_Consul_names(CheckDefinitionRecord check, string? error)
    {
        Assert.Equal(error, ServiceRules.Run(check));
    }

    [Fact]
    public void Where_several_kinds_are_given_http_wins_over_tcp()
    {
        Assert.Equal("http", new CheckDefinitionRecord { Http = "x", Tcp = "y", Interval = Second }.KindToRun().TypeName());
    }

    [Fact]
    public void Definitions_are_equal_by_what_they_say()
    {
        CheckDefinitionRecord one = new() { Http = "x", Header = [new("A", ["1"])], ScriptArgs = ["a", "b"] };
        Assert.True(CheckDefinitionRecord.Same(one, new CheckDefinitionRecord { Http = "x", Header = [new("A", ["1"])], ScriptArgs = ["a", "b"] }));
        Assert.False(CheckDefinitionRecord.Same(one, one with { Header = [new("A", ["2"])] }));
        Assert.False(CheckDefinitionRecord.Same(one, one with { ScriptArgs = ["a"] }));
        Assert.False(CheckDefinitionRecord.Same(one, one with { Timeout = Second }));
        Assert.True(Defined(new()).IsEmpty);
        Assert.False(Defined(new() { ScriptArgs = ["x"] }).IsEmpty);
        Assert.False(Defined(new(), token: "t").IsEmpty);
    }

    /// <summary>Clients of later versions send them so.</summary>
    [Theory]
    [InlineData("grpc_use_tls", "GRPCUseTLS", "true")]
    [InlineData("tls_skip_verify", "TLSSkipVerify", "true")]
    [InlineData("tls_server_name", "TLSServerName", "\"a\"")]
    [InlineData("alias_service", "AliasService", "\"a\"")]
    [InlineData("success_before_passing", "SuccessBeforePassing", "2")]
    [InlineData("deregister_critical_service_after", "DeregisterCriticalServiceAfter", "\"1m\"")]
    public void The_API_takes_a_check_s_fields_by_their_names_in_files(string inFiles, string usual, string value)
    {
        CheckDefinitionRecord read = Read(inFiles);
        Assert.True(CheckDefinitionRecord.Same(Read(usual), read));
        Assert.False(CheckDefinitionRecord.Same(new(), read));

        CheckDefinitionRecord Read(string name) =>
            CheckDefinitionBody.Decode(GoJsonParser.Parse(Encoding.UTF8.GetBytes($$"""{"{{name}}":{{value}}}"""))).Run;
    }

    public static TheoryData<ServiceDefinition, string?> Services => new()
    {
        { new(Record("")), "Missing service name" },
        { new(Record("a") with { Address = "0.0.0.0" }), "Invalid service address" },
        { new(Record("a") with { Address = "::" }), "Invalid service address" },
        { new(Record("a") with { Address = "[::]" }), "Invalid service address" },
        { new(Record("a") with { Weights = new(0, 0) }), "Invalid Weights: Passing must be greater than 0" },
        { new(Record("a") with { Weights = new(1, -1) }), "Invalid Weights: Warning must be greater or equal than 0" },
        { new(Record("a") with { Weights = new(70000, 1) }), "Invalid Weights: DNS Weight must be between 0 and 65535" },
        { new(Record("a") with { Weights = new(1, 70000) }), "Invalid Weights: DNS Weight must be between 0 and 65535" },
        { new(Record("a") with { Weights = new(2, 0) }), null },
        { new(Record("a") with { Meta = Meta(("a b", "1")) }), "Invalid Service Meta: Couldn't load metadata pair ('a b', '1'): Key contains invalid characters" },
        { new(Record("a") with { Meta = Meta(("", "1")) }), "Invalid Service Meta: Couldn't load metadata pair ('', '1'): Key cannot be blank" },
        { new(Record("a") with { Meta = Meta(("consul-x", "1")) }), "Invalid Service Meta: Couldn't load metadata pair ('consul-x', '1'): Key prefix 'consul-' is reserved for internal use" },
        { new(Record("a") with { Meta = Meta((new string('k', 129), "1")) }), $"Invalid Service Meta: Couldn't load metadata pair ('{new string('k', 129)}', '1'): Key is too long (limit: 128 characters)" },
        { new(Record("a") with { Meta = Meta(("k", new string('v', 513))) }), $"Invalid Service Meta: Couldn't load metadata pair ('k', '{new string('v', 513)}'): Value is too long (limit: 512 characters)" },
        { new(Record("a") with { Meta = Meta([.. Enumerable.Range(0, 65).Select(i => ($"k{i}", ""))]) }), "Invalid Service Meta: Node metadata cannot contain more than 64 key/value pairs" },
        { new(Record("a") with { Port = -1 }), null },
        { new(Record("a") with { Kind = "bogus" }), null },
        { new(Record("a")) { Checks = [Defined(new() { Ttl = Second, Interval = Second })] }, "Invalid check: Interval and TTL cannot both be specified" },
        { new(Record("a")) { Checks = [Defined(new(), name: "x")] }, "Invalid check: TTL must be > 0 for TTL checks" },
        { new(Record("a")) { Checks = [CheckDefinition.Empty] }, "Invalid check: TTL must be > 0 for TTL checks" },
        { new(Record("a")) { Checks = [Defined(new() { Ttl = Second }, status: "bad")] }, "Status for checks must 'passing', 'warning', 'critical'" },
        { new(Record("a") with { Kind = "connect-proxy" }), "2 errors occurred:\n\t* Proxy.DestinationServiceName must be non-empty for Connect proxy services\n\t* Port must be set for a Connect proxy\n\n" },
        { new(Record("a") with { Kind = "connect-proxy", Proxy = new() { DestinationServiceName = "x" } }), "1 error occurred:\n\t* Port must be set for a Connect proxy\n\n" },
        { new(Record("a") with { Kind = "connect-proxy", Port = 1, ConnectNative = true, Proxy = new() { DestinationServiceName = "x" } }), "1 error occurred:\n\t* A Proxy cannot also be Connect Native, only typical services\n\n" },
        { new(Record("a") with { Kind = "mesh-gateway" }), "1 error occurred:\n\t* Port must be non-zero for a mesh-gateway\n\n" },
        { new(Record("a") with { Kind = "terminating-gateway" }), "1 error occurred:\n\t* Port must be non-zero for a terminating-gateway\n\n" },
        { new(Record("a") with { Kind = "ingress-gateway" }), null },
        { new(Record("a") with { Kind = "mesh-gateway", Port = 5, Proxy = new() { DestinationServiceName = "x" } }), "1 error occurred:\n\t* The Proxy.DestinationServiceName configuration is invalid for a mesh-gateway\n\n" },
        { new(Record("a") with { Kind = "mesh-gateway", Port = 5 }) { Sidecar = new(Record("")) }, "1 error occurred:\n\t* A mesh-gateway cannot have a sidecar service defined\n\n" },
        { new(Record("a") with { Kind = "mesh-gateway", Port = 5, ConnectNative = true, Meta = Meta(("consul-wan-federation", "1")) }), null },
        {
            ProxyOf(new() { Upstreams = [Upstream("db", 9), Upstream("db", 9), Upstream("z", 9), Upstream("q", 8) with { DestinationType = "query" }, Upstream("db", 10)] }),
            """
            4 errors occurred:
            \t* upstreams cannot contain duplicates of [type="service", name="db", namespace="", datacenter=""]
            \t* upstreams cannot contain duplicates by local bind address and port; "127.0.0.1:9" is specified twice
            \t* unknown upstream destination type: "query"
            \t* upstreams cannot contain duplicates of [type="service", name="db", namespace="", datacenter=""]


            """.Replace("\\t", "\t", StringComparison.Ordinal)
        },
        {
            ProxyOf(new() { Expose = new() { Paths = [new(3, "", 2, "", false), new(70000, "", 2, "HTTP2", false), new(3, "/a", 2, "FTP", false)] } }),
            """
            6 errors occurred:
            \t* expose.paths: empty path exposed
            \t* expose.paths: empty path exposed
            \t* expose.paths: duplicate paths exposed
            \t* expose.paths: invalid listener port: 70000
            \t* expose.paths: duplicate listener ports exposed
            \t* protocol 'ftp' not supported for path: /a, must be in: [http http2]


            """.Replace("\\t", "\t", StringComparison.Ordinal)
        },
    };

    [Theory]
    [MemberData(nameof(Services))]
    public void A_service_breaks_the_first_rule_that_Consul_names(ServiceDefinition service, string? error)
    {
        Assert.Equal(error, service.Validate());
    }

    [Theory]
    [InlineData("1.2.3.4", "lan_ipv4,wan_ipv4")]
    [InlineData("::ffff:1.2.3.4", "lan_ipv4,wan_ipv4")]
    [InlineData("fe80::1", "lan_ipv6,wan_ipv6")]
    [InlineData("foo.bar", "")]
    [InlineData("", "")]
    public void An_address_is_copied_under_its_family(string address, string names)
    {
        ServiceRecord service = new ServiceDefinition(Record("a") with { Address = address, Port = 80 }).ToRecord("n1");
        Assert.Equal(names, string.Join(',', service.TaggedAddresses.Select(static a => a.Name)));
        Assert.All(service.TaggedAddresses, a => Assert.Equal((address, 80), (a.Address, a.Port)));
        Assert.Equal("a", service.Id);
    }

    [Fact]
    public void A_tagged_address_that_was_given_stays()
    {
        ServiceRecord record = Record("a") with { Address = "1.2.3.4", Port = 80, TaggedAddresses = [new("lan_ipv4", "9.9.9.9", 5)] };
        Assert.Equal([new("lan_ipv4", "9.9.9.9", 5), new("wan_ipv4", "1.2.3.4", 80)], new ServiceDefinition(record).ToRecord("n1").TaggedAddresses);
    }

    [Fact]
    public void The_content_hash_moves_with_every_field_and_with_nothing_else()
    {
        ServiceRecord service = Record("a", "a") with { Tags = ["x", "y"] };
        ServiceRecord proxy = service with { Kind = "connect-proxy" };
        ServiceRecord[] others =
        [
            service with { Id = "b" }, service with { Service = "b" }, service with { Tags = ["xy"] }, service with { Tags = ["y", "x"] }, service with { Tags = ["x"] },
            service with { Address = "x" }, service with { Port = 1 }, service with { Kind = "x" }, service with { Meta = StringMap.Of(("a", "b")) }, service with { Meta = StringMap.Of(("ab", "")) },
            service with { Weights = new(2, 1) }, service with { Weights = new(1, 2) }, service with { EnableTagOverride = true }, service with { ConnectNative = true },
            service with { TaggedAddresses = [new("lan", "a", 1)] }, proxy, proxy with { Proxy = new() { DestinationServiceName = "x" } },
            proxy with { Proxy = new() { LocalServiceAddress = "x" } }, proxy with { Proxy = new() { ConfigJson = """{"a":1}""" } },
            proxy with { Proxy = new() { Upstreams = [new() { DestinationName = "x" }] } }, proxy with { Proxy = new() { Expose = new() { Paths = [new(1, "/", 2, "http", false)] } } },
        ];
        string[] hashes = [.. others.Append(service).Select(ContentHash.Of)];
        Assert.Equal(hashes.Length, hashes.Distinct().Count());
        Assert.Equal(ContentHash.Of(service), ContentHash.Of(service with { Node = "other", Proxy = new() }));
        Assert.All(hashes, h => Assert.Matches("^[1-9a-f][0-9a-f]{0,15}$", h));
    }

    /// <summary>Printed by Consul 1.8.7 for the same registrations.</summary>
    [Fact]
    public void The_content_hash_is_that_of_Consul()
    {
        Assert.Equal("388f06d16b626824", ContentHash.Of(new ServiceDefinition(Record("h1")).ToRecord("n1")));
        Assert.Equal("4a1a1b04aafb020e", ContentHash.Of(new ServiceDefinition(Record("h3") with { ConnectNative = true }).ToRecord("n1")));
        Assert.Equal("fe4900e291e5690", ContentHash.Of(new ServiceDefinition(Record("h2") with { Tags = ["a", "b"], Meta = Meta(("x", "y"), ("z", "ü")), Port = 80, Address = "10.0.0.1" }).ToRecord("n1")));
        Assert.Equal("57fd8a809be90f21", ContentHash.Of(new ServiceDefinition(Record("h4") with { Kind = "connect-proxy", Port = 1, Proxy = new()
            {
                DestinationServiceName = "w",
                ConfigJson = """{"a":1,"b":[true,null,"x",{"c":1.5}]}""",
                Upstreams = [new() { DestinationType = "service", DestinationName = "db", LocalBindPort = 9, ConfigJson = """{"k":2}""" }],
                Expose = new()
                {
                    Checks = true,
                    Paths = [new(2, "/x", 1, "http", false)],
                },
            } }).ToRecord("n1")));
    }

    private static ServiceDefinition ProxyOf(ProxyRecord proxy) =>
        new(Record("a") with { Kind = "connect-proxy", Port = 1, Proxy = proxy with { DestinationServiceName = "w" } });

    private static UpstreamRecord Upstream(string name, int port) => new() { DestinationType = "service", DestinationName = name, LocalBindPort = port };

    private static StringMap Meta(params (string Key, string Value)[] pairs) => StringMap.Of(pairs);
}
