using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>An API gateway with the identity <c>web</c>, whose listeners are on the port 8080 as far as clients know.</summary>
public abstract class GatewayTest(int outsiderBound = 1024) : MeshTest(outsiderBound)
{
    private AgentInput? _agent;

    internal int Port { get; } = Ports.Take();

    internal List<GatewayBackend> Backends { get; } = [];

    internal List<GatewayCertificate> Files { get; } = [];

    internal ImmutableDictionary<string, ServerCertificate> Certificates { get; set; } = [];

    internal List<JwtProvider> JwtProviders { get; } = [];

    internal AccessLogsConfig? AccessLogs { get; set; }

    internal GatewayForwarding? Forwarding { get; set; }

    internal bool ExactGuards { get; set; }

    internal List<GatewayAuthority> Authorities { get; } = [];

    internal SnapshotComposer Composer => field ??= new(new ProxyFeed { Service = Registration }, Time);

    private static FeedService Registration => new() { Kind = ServiceKinds.ApiGateway, Service = "web", Address = "127.0.0.1" };

    internal GatewayListener Listener(string hostname, params GatewayHost[] hosts) => new()
    {
        Name = $"for-{hostname}",
        Port = 8080,
        BindPort = Port,
        Protocol = GatewayListener.Http,
        Hostname = hostname,
        Hosts = hosts,
    };

    internal GatewayModel Model(params GatewayListener[] listeners) => new()
    {
        Listeners = listeners,
        Backends = [.. Backends],
        Certificates = [.. Files, .. Certificates.Keys.Select(name => new GatewayCertificate { Name = name })],
        JwtProviders = [.. JwtProviders],
        AccessLogs = AccessLogs,
        Forwarding = Forwarding,
        ExactGuards = ExactGuards,
        Authorities = [.. Authorities],
    };

    internal async Task<int> AddBackendAsync(string name, RequestDelegate? handle = null, bool http2 = false)
    {
        int port = await StartServerAsync(handle ?? TestServer.Echo(name), http2);
        Backends.Add(Models.Fixed(name, port) with { UsesHttp2 = http2 });
        return port;
    }

    /// <summary>Gives the sidecar of <c>db</c> these entries, and the gateway what an agent would send about it.</summary>
    internal void UseMesh(Sidecar db, params string[] entries)
    {
        db.Apply(Entries(entries), []);
        ProxyFeed feed = Web.Feed(Entries(entries)) with { Service = Registration };
        var instance = new CatalogInstance(new InstanceAddress(new IPEndPoint(IPAddress.Loopback, db.Port), "db", "dc1"));
        ProxyConfig config = ConfigCompiler.CompileBackends(feed, [Models.InMesh("db")]);
        var instances = config.Clusters.ToImmutableDictionary(cluster => cluster.Query, IReadOnlyList<CatalogInstance> (_) => [instance]);
        _agent = new AgentInput(feed, new ProxySnapshot(config, Web.Credentials, instances));
    }

    internal void Serve(params GatewayListener[] listeners) =>
        Web.Plane.Apply(Composer.Compose(new GatewayInput(Model(listeners), Certificates, AwaitsSecret: false), _agent));

    internal void Serve(params GatewayRule[] rules) => Serve(Listener("", Models.Host("", rules)));

    internal Task<string> GetAsync(string target = "/", string host = "shop.test", string headers = "") =>
        CallAsync(Port, $"GET {target}", headers, host);

    internal async Task<Explanation> ExplainAsync(string url, string client = "127.0.0.1", params string[] headers)
    {
        using var unused = new Link((await ConnectAsync(Port)).Socket);
        return await Web.Plane.ExplainAsync(new ExplainRequest { Method = "GET", Url = url, Client = client, Headers = headers }, unused);
    }

    /// <summary>Accepts any certificate, so that tests can look at it.</summary>
    internal async Task<SslStream> HandshakeAsync(string serverName, params SslApplicationProtocol[] offers)
    {
        var tls = new SslStream(await ConnectAsync(Port));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = serverName,
            ApplicationProtocols = [.. offers],
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        }).InTimeAsync();
        return tls;
    }

    internal async Task<string> SubjectAsync(string serverName)
    {
        await using SslStream tls = await HandshakeAsync(serverName);
        return tls.RemoteCertificate!.Subject[3..];
    }

    /// <param name="hasLength">Without it, the request has no <c>Content-Length</c>.</param>
    internal async Task<HttpStatusCode> PostAsync(byte[] body, bool http2, bool hasLength)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{Port}/")
        {
            Version = http2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentLength = hasLength ? body.Length : null } },
        };
        using HttpResponseMessage response = await Client.SendAsync(request);
        return response.StatusCode;
    }

    /// <summary>With HTTP/2, it uses prior knowledge.</summary>
    internal Task<HttpResponseMessage> SendAsync(string target, bool http2 = false, bool isGrpc = false)
    {
        var request = new HttpRequestMessage(isGrpc ? HttpMethod.Post : HttpMethod.Get, $"http://127.0.0.1:{Port}{target}")
        {
            Version = http2 || isGrpc ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = isGrpc ? new ByteArrayContent([]) { Headers = { ContentType = new("application/grpc") } } : null,
        };
        return Client.SendAsync(request);
    }
}
