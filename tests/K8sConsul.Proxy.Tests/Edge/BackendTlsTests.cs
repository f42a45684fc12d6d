using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Tests.Terminating;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Edge;

[CiTier]
public sealed class BackendTlsTests : EdgeTest, IDisposable
{
    private const string Served = "200 sni=db.test client=";
    private const string Failed = "503 upstream connect error";

    private static readonly GatewayBackendTls _usual = new() { Hostname = "db.test", Authority = "ca" };

    private readonly TlsSite _site = new();

    public BackendTlsTests() => Authorities.Add(new() { Name = "ca", Certificates = File.ReadAllText(_site.PathOf("ca.pem")) });

    public void Dispose() => _site.Dispose();

    [Theory]
    [InlineData("db.test", "", "", Served)]
    [InlineData("other.test", "", "", Failed)]
    [InlineData("*.inner.test", "x.test a.inner.test", "", Served)]
    [InlineData("*.inner.test", "a.b.inner.test", "", Failed)]
    [InlineData("db.test", "other.test", "", Failed)]
    [InlineData("db.test", "", "spiffe://a.test/db", Failed)]
    [InlineData("spiffe://a.test/db", "x.test", "spiffe://a.test/db", Served)]
    [InlineData("spiffe://a.test/db", "", "spiffe://a.test/d", Failed)]
    public async Task The_backend_must_prove_the_host_name_or_one_of_the_listed_names(string has, string names, string uris, string seen)
    {
        _site.Serve(has);

        Use(_usual with { DnsNames = Words(names), Uris = Words(uris) });

        Assert.Equal(seen, await GetAsync());
    }

    [Theory]
    [InlineData("another CA", "unknown authority")]
    [InlineData("system roots", "unknown authority")]
    [InlineData("no CA", "the CA missing is missing")]
    [InlineData("no name", "empty or invalid name")]
    [InlineData("no certificate", "the client certificate missing is not loaded")]
    public async Task A_backend_that_cannot_be_verified_is_not_called(string fault, string reason)
    {
        using var other = new TestAuthority();
        Authorities.Add(new() { Name = "other", Certificates = await File.ReadAllTextAsync(other.PathOf("ca.pem")) });
        _site.Serve("db.test");

        Use(fault switch
        {
            "another CA" => _usual with { Authority = "other" },
            "system roots" => _usual with { UsesSystemRoots = true },
            "no CA" => _usual with { Authority = "missing" },
            "no name" => _usual with { Hostname = "" },
            _ => _usual with { ClientCertificate = "missing" },
        });

        Assert.Equal(Failed, await GetAsync());
        Assert.Contains(Log.Lines, line => line.Contains(reason, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_gateway_presents_its_current_certificate_also_for_TCP()
    {
        _site.Serve("db.test", demandsCertificate: true);
        foreach ((string name, string protocol) in new[] { ("first", GatewayListener.Http), ("second", GatewayListener.Tcp) })
        {
            _site.WriteClient(name);
            var own = ServerCertificate.Load(
                PemText.TryRead(_site.PathOf("client.pem"), out _)!, PemText.TryRead(_site.PathOf("client.key"), out _)!);
            Certificates = Certificates.SetItem("own", own);

            Use(_usual with { ClientCertificate = "own" }, protocol);

            Assert.Equal($"{Served}CN={name}", await GetAsync());
        }
    }

    [Fact]
    public void Equal_settings_keep_their_connections_when_a_route_changes()
    {
        Use(_usual with { DnsNames = ["a.test"] });
        var before = Web.Plane.Config!.Clusters;

        Serve(Rule("db", "'Match':{'PathPrefix':'/a'}"));

        Assert.NotSame(before, Web.Plane.Config.Clusters);
        Assert.Equal(before, Web.Plane.Config.Clusters);
    }

    [Fact]
    public async Task A_mesh_backend_cannot_have_them()
    {
        UseMesh(await AddServiceAsync());
        Backends.Add(InMesh("db") with { Tls = _usual });
        Serve(Rule("db"));

        Assert.StartsWith("500", await GetAsync());
    }

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private void Use(GatewayBackendTls tls, string protocol = GatewayListener.Http)
    {
        Backends.Clear();
        Backends.Add(Fixed("db", _site.Port) with { Tls = tls });
        Serve(Listener("", Host("", Rule("db"))) with { Protocol = protocol });
    }
}
