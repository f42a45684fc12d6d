using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Agent.Api;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>The response of <c>/v1/agent/connect/proxy-config</c>: all that a proxy needs except certificates and instances.</summary>
internal sealed class ProxyConfig
{
    private const int HashBytes = 12;

    private readonly ServiceRecord _proxy;
    private readonly ProxyInputs _inputs;
    private readonly string _datacenter;
    private readonly string _trustDomain;
    private readonly List<CompiledUpstream> _upstreams;

    /// <param name="proxy">With central configuration merged.</param>
    /// <param name="merge">Applies central configuration to an implicit upstream.</param>
    /// <exception cref="ApiRefusedException">The inputs are incomplete.</exception>
    public ProxyConfig(
        ServiceRecord proxy, ProxyInputs inputs, Func<UpstreamRecord, UpstreamRecord> merge, string datacenter, string trustDomain)
    {
        (_proxy, _inputs, _datacenter, _trustDomain) = (proxy, inputs, datacenter, trustDomain);
        var byName = inputs.Upstreams.ToDictionary(static input => input.Service, StringComparer.Ordinal);
        IReadOnlyList<UpstreamRecord> registered = proxy.Proxy?.Upstreams ?? [];
        IEnumerable<UpstreamRecord> implied = inputs.Upstreams
            .Where(input => input.IsImplicit && !registered.Any(own => IsLocalService(own) && own.DestinationName == input.Service))
            .Select(input => merge(new UpstreamRecord { DestinationType = "service", DestinationName = input.Service }));
        _upstreams = [.. registered.Concat(implied).Select(u => Compile(u, byName.GetValueOrDefault(u.DestinationName)))];

        using var content = new PooledBuffer();
        Write(new GoJsonWriter(content, pretty: false));
        Hash = Convert.ToHexStringLower(SHA256.HashData(content.Span), 0, HashBytes);
    }

    /// <summary>Of all other members.</summary>
    public string Hash { get; } = string.Empty;

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Name("Hash"u8);
        json.String(Hash);
        json.Name("Datacenter"u8);
        json.String(_datacenter);
        json.Name("TrustDomain"u8);
        json.String(_trustDomain);
        json.Name("DefaultAllow"u8);
        json.Bool(_inputs.Intentions.AllowsByDefault);
        json.Name("Service"u8);

        // Anti-entropy adds the virtual IP to these later, which is no reason to reconfigure.
        LocalJson.WriteService(json, _proxy with { TaggedAddresses = [] }, _datacenter);
        json.Name("Entries"u8);
        json.BeginArray();
        IEnumerable<ConfigEntry> unmerged = _inputs.Settings.Entries.Where(static entry => entry is MeshEntry or IngressGatewayEntry);
        foreach (ConfigEntry entry in _inputs.Intentions.Entries.Concat(unmerged))
        {
            WriteRecord(json, entry is IngressGatewayEntry ingress ? WithoutSds(ingress) : entry);
        }

        json.EndArray();
        json.Name("Upstreams"u8);
        json.BeginArray();
        _upstreams.ForEach(upstream => upstream.Write(json));
        json.EndArray();
        json.EndObject();
    }

    private static void WriteRecord(GoJsonWriter json, object record) => json.Value(GoJsonParser.Parse(MeshJson.Serialize(record)));

    /// <summary>An imported listener whose certificates come from SDS would otherwise serve plain text.</summary>
    private static IngressGatewayEntry WithoutSds(IngressGatewayEntry entry) => entry with
    {
        Listeners = [.. entry.Listeners.Where(listener =>
            (entry.Tls.Sds ?? listener.Tls?.Sds) is null && listener.Services.All(static service => service.Tls?.Sds is null))],
    };

    private bool IsLocalService(UpstreamRecord upstream) =>
        upstream.DestinationType != "prepared_query" && (upstream.Datacenter.Length == 0 || upstream.Datacenter == _datacenter);

    /// <summary>An upstream that fails has an error of its own, so that the others and inbound traffic still work.</summary>
    private CompiledUpstream Compile(UpstreamRecord upstream, ProxyInput? input)
    {
        if (upstream.DestinationType == "prepared_query")
        {
            return new(upstream);
        }

        if (input is null)
        {
            return new(upstream) { Error = $"{AclDenial.Denied}: token lacks service:read on {GoText.Quote(upstream.DestinationName)}" };
        }

        GoJsonValue config = upstream.ConfigJson.Length > 0
            ? GoJsonParser.Parse(Encoding.UTF8.GetBytes(upstream.ConfigJson))
            : GoJsonValue.Null;
        bool hasTimeout = int.TryParse(config["connect_timeout_ms"].Text, NumberStyles.None, CultureInfo.InvariantCulture, out int ms);
        var request = new ChainRequest(upstream.DestinationName, _datacenter, _trustDomain)
        {
            EvaluateInDatacenter = upstream.Datacenter,
            Overrides = new ChainOverrides
            {
                OverrideProtocol = config["protocol"].Text.ToLowerInvariant(),
                OverrideConnectTimeout = hasTimeout ? TimeSpan.FromMilliseconds(ms) : TimeSpan.Zero,
                OverrideMeshGateway = new() { Mode = upstream.MeshGateway.Mode },
            },
        };
        var compiled = new CompiledUpstream(upstream) { VirtualIps = IsLocalService(upstream) ? input.VirtualIps : [] };
        return ChainCompiler.TryCompile(_inputs.Entries, request, out DiscoveryChain? chain, out string? error)
            ? compiled with { Chain = chain }
            : compiled with { Error = error };
    }

    private sealed record CompiledUpstream(UpstreamRecord Upstream)
    {
        public DiscoveryChain? Chain { get; init; }

        public string Error { get; init; } = string.Empty;

        public IReadOnlyList<string> VirtualIps { get; init; } = [];

        public void Write(GoJsonWriter json)
        {
            json.BeginObject();
            json.Name("Upstream"u8);
            ApiFields.Write(json, Upstream, JsonForm.Agent);
            if (Chain is not null)
            {
                json.Name("Chain"u8);
                WriteRecord(json, Chain);
            }

            json.Name("Error"u8);
            json.String(Error);
            json.Name("VirtualIPs"u8);
            RecordJson.WriteTexts(json, VirtualIps);
            json.EndObject();
        }
    }
}
