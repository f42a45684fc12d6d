using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Mesh;
using K8sConsul.Testing;

namespace K8sConsul.Benchmarks.Scenarios.Gateways;

/// <summary>The same listener and routes for each of the three gateways. All add <c>X-Forwarded-For</c>.</summary>
internal sealed record GatewaySetup(string Directory, int Port, int ApplicationPort, string[] Prefixes, string Certificate, string Key)
{
    public const string CertificateName = "localhost";

    private const string Backend = "application";

    /// <summary>If it is set, the last route of our gateway requires a token of this provider.</summary>
    public JwtProvider? Provider { get; init; }

    /// <summary>Variables and a program that <c>env</c> starts our gateway or haproxy with.</summary>
    public string[] Launcher { get; init; } = [];

    public int HaproxyConnectionsMax { get; init; } = 1000;

    public GatewayModel Model() => new()
    {
        Listeners =
        [
            new GatewayListener
            {
                Port = Port,
                Protocol = GatewayListener.Http,
                Tls = new GatewayListenerTls { Certificates = [CertificateName] },
                Hosts = [new GatewayHost { Rules = [.. Prefixes.Select(RuleFor)] }],
            },
        ],
        Backends = [new GatewayBackend { Name = Backend, Kind = GatewayBackend.Fixed, Endpoints = [$"127.0.0.1:{ApplicationPort}"] }],
        Certificates = [new GatewayCertificate { Name = CertificateName, Digest = "1" }],
        JwtProviders = Provider is null ? [] : [Provider],
    };

    public ChildProcess StartOurs(string program, string kubeConfig) => new(
        "env",
        ["KUBECONFIG=" + kubeConfig, .. Launcher, program, "connect", "proxy", "-gateway=api", "-service=edge", "-config-map=default/edge",
            $"-http-addr=127.0.0.1:{Ports.Take()}", $"-metrics-addr=127.0.0.1:{Ports.Take()}", "-log-level=err"]);

    public ChildProcess StartTraefik()
    {
        IEnumerable<string> routers =
            Prefixes.Select(static prefix => $$"""{{prefix[1..]}}: {rule: "PathPrefix(`{{prefix}}`)", service: {{Backend}}, tls: {} }""");
        string file = Fixtures.Write(Directory, "traefik.yaml", $$"""
            http:
              routers: { {{string.Join(", ", routers)}} }
              services:
                {{Backend}}: {loadBalancer: {servers: [{url: "http://127.0.0.1:{{ApplicationPort}}"}]} }
            tls:
              certificates: [{certFile: {{Certificate}}, keyFile: {{Key}} }]
            """);
        return new ChildProcess(
            Testbed.Program("traefik"),
            $"--entrypoints.https.address=127.0.0.1:{Port}",
            "--providers.file.filename=" + file,
            "--global.checknewversion=false",
            "--global.sendanonymoususage=false");
    }

    public ChildProcess StartHaproxy()
    {
        string pem = Fixtures.Write(Directory, "haproxy.pem", File.ReadAllText(Certificate) + "\n" + File.ReadAllText(Key));
        string map = Fixtures.Write(Directory, "routes.map", string.Join('\n', Prefixes.Select(static prefix => $"{prefix} {Backend}")));
        string file = Fixtures.Write(Directory, "haproxy.cfg", $"""
            global
              maxconn {HaproxyConnectionsMax}
            defaults
              mode http
              option forwardfor
              timeout connect 5s
              timeout client 1h
              timeout server 1m
            frontend edge
              bind 127.0.0.1:{Port} ssl crt {pem}
              use_backend %[path,map_beg({map})]
            backend {Backend}
              server nginx 127.0.0.1:{ApplicationPort}
            """);
        return new ChildProcess("env", [.. Launcher, "haproxy", "-db", "-f", file]);
    }

    private GatewayRule RuleFor(string prefix) => new()
    {
        Route = prefix,
        Match = new HttpMatch { PathPrefix = prefix },
        Targets = [new GatewayTarget { Backend = Backend, Weight = 1 }],
        Jwt = Provider is not null && prefix == Prefixes[^1] ? new JwtFilter { Providers = [new() { Name = TokenIssuer.Name }] } : null,
    };
}
