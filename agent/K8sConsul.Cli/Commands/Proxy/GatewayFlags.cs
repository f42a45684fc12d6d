using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Addresses;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>The flags of <c>connect proxy</c> for gateways. They are those of Consul's <c>connect envoy</c>.</summary>
/// <remarks>Invalid values throw <see cref="FormatException"/>.</remarks>
internal sealed class GatewayFlags(FlagSet flags, INetworkInterfaces interfaces)
{
    private const int DefaultPort = 8443;

    private readonly Flag<string> _gateway = flags.String("gateway", "Run a gateway of this kind: mesh, terminating, ingress or api.");
    private readonly Flag<string> _address = flags.String(
        "address",
        "The gateway's address in its datacenter, as IP:PORT. Needs -register. The default is the node's, with a port that it listens on.");

    private readonly Flag<string> _wanAddress = flags.String(
        "wan-address", "The gateway's address for other datacenters and peers, as HOST:PORT. Needs -register.");

    private readonly ListFlag<string> _bindAddresses = flags.Strings(
        "bind-address", "Where the gateway listens in place of -address, as NAME=IP:PORT. Repeatable. Needs -register.");

    private readonly Flag<TimeSpan> _deregisterAfter = flags.Duration(
        "deregister-after-critical", "How long the gateway's check may fail before the agent removes it.", TimeSpan.FromHours(6));

    /// <summary>One of <see cref="ServiceKinds"/>; null without <c>-gateway</c>.</summary>
    public string? Kind => KindOf(_gateway.Value);

    /// <summary>Whether a flag is given that only <see cref="Registration"/> reads.</summary>
    public bool DescribeRegistration => _address.IsSet || _wanAddress.IsSet || _bindAddresses.IsSet || _deregisterAfter.IsSet;

    /// <summary>The listeners of these kinds come from a config entry, so their ports are not known yet.</summary>
    public bool RegistersListenerPort =>
        Kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway && Parse(_address.Name, _address.Value, defaultPort: -1).Port < 0;

    /// <param name="flag">The value of <c>-gateway</c>.</param>
    public static string? KindOf(string flag) => flag switch
    {
        "" => null,
        "mesh" => ServiceKinds.MeshGateway,
        "terminating" => ServiceKinds.TerminatingGateway,
        "ingress" => ServiceKinds.IngressGateway,
        "api" => ServiceKinds.ApiGateway,
        _ => throw new FormatException("-gateway must be one of: mesh, terminating, ingress, api"),
    };

    /// <param name="name">Empty for the name of the kind.</param>
    /// <param name="id">Empty for the name.</param>
    public ServiceRegistration Registration(string name, string id)
    {
        string kind = Kind ?? throw new InvalidOperationException("No gateway was asked for.");
        name = name.Length > 0 ? name : kind;
        id = id.Length > 0 ? id : name;
        ServiceAddress lan = Parse(_address.Name, _address.Value, _address.Value.Length > 0 ? DefaultPort : BoundPort());
        ServiceAddress wan = Parse(_wanAddress.Name, _wanAddress.Value);
        if (_wanAddress.Value.Length > 0 && wan.Address.Length == 0)
        {
            throw new FormatException("-wan-address needs a host");
        }

        var tagged = new Dictionary<string, ServiceAddress>(StringComparer.Ordinal) { ["lan"] = lan, ["wan"] = wan };
        if (tagged.Values.Any(static address => IsWildcard(address.Address)))
        {
            throw new FormatException("others dial -address and -wan-address; to listen on all addresses, use -bind-address");
        }

        return new ServiceRegistration
        {
            Kind = kind,
            ID = id,
            Name = name,
            Address = lan.Address,
            Port = lan.Port,
            TaggedAddresses = tagged.Where(static pair => pair.Value.Address.Length > 0).ToDictionary(StringComparer.Ordinal),
            Proxy = new ServiceProxy { Config = JsonMembers(BindConfig(lan, wan)) },
            Check = Check(kind, id, lan),
        };
    }

    private static bool IsWildcard(string host) =>
        GoIp.TryParseHost(host, out IPAddress? ip) && (ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any));

    private static Dictionary<string, JsonElement> JsonMembers(JsonObject config)
    {
        using var document = JsonDocument.Parse(config.ToJsonString());
        return document.RootElement.EnumerateObject()
            .ToDictionary(static member => member.Name, static member => member.Value.Clone(), StringComparer.Ordinal);
    }

    /// <summary>An ingress or API gateway has no listener at its registered port, so it reports by a TTL check.</summary>
    private CheckRegistration Check(string kind, string id, ServiceAddress lan)
    {
        if (_deregisterAfter.Value < TimeSpan.Zero)
        {
            throw new FormatException("-deregister-after-critical must not be negative");
        }

        var check = new CheckRegistration
        {
            CheckID = $"service:{id}",
            Name = $"{kind} listening",
            DeregisterCriticalServiceAfter = string.Create(CultureInfo.InvariantCulture, $"{(long)_deregisterAfter.Value.TotalSeconds}s"),
        };
        if (kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway)
        {
            check.TTL = "30s";
            return check;
        }

        string host = lan.Address.Length > 0 ? lan.Address : "127.0.0.1";
        check.TCP = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{lan.Port}" : $"{host}:{lan.Port}";
        check.Interval = "10s";
        return check;
    }

    /// <summary>Without <c>-bind-address</c>, the gateway listens at its address, and at its WAN address if this host has that.</summary>
    private JsonObject BindConfig(ServiceAddress lan, ServiceAddress wan)
    {
        if (_bindAddresses.Values.Count > 0)
        {
            return new JsonObject { [ConfigKeys.NoDefaultBind] = true, [ConfigKeys.BindAddresses] = BindAddresses() };
        }

        if (GoIp.TryParseHost(lan.Address, out _) && !IsLocal(lan.Address))
        {
            throw new FormatException($"{lan.Address} is not an address of this host: change -address, or add -bind-address");
        }

        return IsLocal(lan.Address) && IsLocal(wan.Address)
            ? new JsonObject { [ConfigKeys.NoDefaultBind] = true, [ConfigKeys.BindTaggedAddresses] = true }
            : [];
    }

    /// <summary>Not for a given <c>-address</c>, whose default port may be translated to the bound one.</summary>
    private int BoundPort()
    {
        int[] ports = [.. BindAddresses().Select(static address => (int)address.Value!["Port"]!)];
        return ports.Length == 0 || ports.Contains(DefaultPort) ? DefaultPort : ports[0];
    }

    private JsonObject BindAddresses()
    {
        var addresses = new JsonObject();
        foreach (string value in _bindAddresses.Values)
        {
            if (value.Split('=', 2) is not [{ Length: > 0 } name, { Length: > 0 } text] || addresses.ContainsKey(name))
            {
                throw new FormatException($"-bind-address must be NAME=IP:PORT with a name of its own, not \"{value}\"");
            }

            ServiceAddress address = Parse(_bindAddresses.Name, text);
            if (address.Address.Length > 0 && !GoIp.TryParseHost(address.Address, out _))
            {
                throw new FormatException($"-bind-address: \"{address.Address}\" is not an IP address");
            }

            addresses[name] = new JsonObject { ["Address"] = address.Address, ["Port"] = address.Port };
        }

        return addresses;
    }

    private bool IsLocal(string host) =>
        GoIp.TryParseHost(host, out IPAddress? ip)
        && (IPAddress.IsLoopback(ip) || interfaces.Addresses().Any(own => own.Address.Equals(ip)));

    /// <summary>The host, the port or both may be missing. The text may be a go-sockaddr template.</summary>
    private ServiceAddress Parse(string flag, string template, int defaultPort = DefaultPort)
    {
        if (!new AddressTemplate(interfaces).TryExpand(template, out string text, out string error))
        {
            throw new FormatException($"-{flag}: {error}");
        }

        // TryParseHost also takes an IPv6 address in brackets with a port.
        bool isBareIp = GoIp.TryParseHost(text, out _) && !text.Contains("]:", StringComparison.Ordinal);
        bool hasPort = !isBareIp && text.Contains(':', StringComparison.Ordinal);
        (string host, int port) = hasPort ? EndPoints.Split(text) : (text.Trim('[', ']'), defaultPort);
        return host.Length == 0 || Uri.CheckHostName(host) != UriHostNameType.Unknown
            ? new ServiceAddress { Address = host, Port = port }
            : throw new FormatException($"-{flag}: \"{host}\" is neither an IP address nor a host name");
    }
}
