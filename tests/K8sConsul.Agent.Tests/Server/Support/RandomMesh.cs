using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Support;

/// <summary>Random writes of instances, checks and config entries. They use few names, so that they affect each other.</summary>
internal sealed class RandomMesh(int seed)
{
    public static readonly string[] Names = ["web", "Web", "db", "api", "a b", "a-b"];

    private readonly Random _random = new(seed);

    public StateCommand Next() => _random.Next(10) switch
    {
        < 4 => Register(),
        < 5 => new DeregisterCommand(Pick("n1", "n2", "n3"), Pick("s1", "s2", "s3", "s4", string.Empty), Pick("c1", "c2", string.Empty)),
        _ => new ConfigEntryCommand([new(Entry().Normalize(), IsDeletion: _random.Next(3) == 0)]),
    };

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private RegisterCommand Register()
    {
        string node = Pick("n1", "N1", "n2", "n3");
        string id = Pick("s1", "s2", "s3", "s4");
        bool isProxy = _random.Next(2) == 0;
        return new RegisterCommand
        {
            Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
            Service = new ServiceRecord
            {
                Node = node,
                Id = id,
                Service = Pick(Names),
                Kind = isProxy ? "connect-proxy" : string.Empty,
                Proxy = isProxy ? new ProxyRecord { DestinationServiceName = Pick(Names), Mode = Pick(string.Empty, "transparent") } : null,
                ConnectNative = !isProxy && _random.Next(3) == 0,
                Tags = [Pick("a", "b", "c")],
                TaggedAddresses = _random.Next(2) == 0 ? [] : [new("virtual", Pick("10.96.0.1", "10.96.0.2", "10.96.0.3"), 80)],
            },
            Checks =
            [
                new CheckRecord
                {
                    Node = node,
                    CheckId = Pick("c1", "c2", "c3"),
                    Name = Pick("http", "tcp"),
                    ServiceId = Pick(id, id, string.Empty),
                    Status = Pick("passing", "passing", "passing", "passing", "warning", "critical", "Critical"),
                },
            ],
        };
    }

    private ConfigEntry Entry() => _random.Next(12) switch
    {
        0 => new ProxyDefaultsEntry { Name = ProxyDefaultsEntry.EntryName, Mode = Pick("direct", "transparent") },
        1 or 2 => new ServiceDefaultsEntry
        {
            Name = Pick(Names),
            Mode = Pick(string.Empty, "transparent"),
            Protocol = Pick("tcp", "http"),
            Destination = _random.Next(2) == 0 ? new() { Addresses = ["db.example"], Port = 443 } : null,
            EnvoyExtensions = _random.Next(4) == 0 ? [new() { Name = "builtin/lua" }] : [],
        },
        3 or 4 => new ServiceResolverEntry { Name = Pick(Names), Redirect = new() { Service = Pick(Names) } },
        5 => new IngressGatewayEntry
        {
            Name = "web",
            Listeners = [new() { Port = 80, Protocol = "http", Services = [new() { Name = Pick("*", "db") }] }],
        },
        6 => new TerminatingGatewayEntry { Name = "api", Services = [new() { Name = Pick("*", "db") }] },
        _ =>
            new ServiceIntentionsEntry { Name = Pick([.. Names, "*"]), Sources = [Source(Pick("web", "db")), Source(Pick("*", "Web", "api"))] },
    };

    private IntentionSource Source(string name) => _random.Next(5) switch
    {
        0 => new() { Name = name, Permissions = [new() { Action = "deny", Http = new() { PathPrefix = "/" } }] },
        1 => new() { Name = name, Action = "allow", Peer = "other" },
        _ => new() { Name = name, Action = Pick("allow", "deny") },
    };
}
