using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Cli.Commands.Nomad;

/// <summary>What Nomad tells <c>consul-cni</c> about a group with <c>transparent_proxy</c>.</summary>
internal sealed record NomadRules
{
    private const string Prefix = "CONSUL_IPTABLES_CONFIG=";

    [JsonPropertyName("ProxyUserID")]
    public string? ProxyUid { get; init; }

    public int ProxyInboundPort { get; init; }

    public int ProxyOutboundPort { get; init; }

    [JsonPropertyName("ConsulDNSIP")]
    public string? DnsAddress { get; init; }

    [JsonPropertyName("ConsulDNSPort")]
    public ushort DnsPort { get; init; }

    public IReadOnlyList<string?>? ExcludeInboundPorts { get; init; }

    public IReadOnlyList<string?>? ExcludeOutboundPorts { get; init; }

    [JsonPropertyName("ExcludeOutboundCIDRs")]
    public IReadOnlyList<string?>? ExcludeOutboundCidrs { get; init; }

    [JsonPropertyName("ExcludeUIDs")]
    public IReadOnlyList<string?>? ExcludeUids { get; init; }

    /// <param name="arguments">The value of CNI_ARGS.</param>
    /// <returns>Null if the caller is not Nomad, or the group has no transparent proxy.</returns>
    /// <exception cref="FormatException">The rules are invalid.</exception>
    public static RedirectRules? In(string? arguments) =>
        Array.FindAll((arguments ?? string.Empty).Split(';'), static pair => pair.StartsWith(Prefix, StringComparison.Ordinal)) switch
        {
            [] => null,
            [string only] => Parse(only[Prefix.Length..]).ToRules(),
            _ => throw new FormatException($"CNI_ARGS has {Prefix} more than once"),
        };

    private static NomadRules Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, NomadJson.Default.NomadRules) ?? throw new FormatException($"{Prefix} is null");
        }
        catch (JsonException failure)
        {
            throw new FormatException($"{Prefix} cannot be decoded: {failure.Message}", failure);
        }
    }

    private static string[] Items(IReadOnlyList<string?>? list) => [.. (list ?? []).Select(static item => item ?? string.Empty)];

    private RedirectRules ToRules()
    {
        int outboundPort = ProxyOutboundPort == 0 ? RedirectRules.DefaultOutboundPort : ProxyOutboundPort;
        var rules = new RedirectRules(ProxyUid ?? string.Empty, ProxyInboundPort, outboundPort)
        {
            // Nomad lists the `to` of each static port, which is 0 or -1 if the job gives none.
            ExcludedInboundPorts = [.. Items(ExcludeInboundPorts).Where(static port => port is not ("0" or "-1"))],
            ExcludedOutboundPorts = Items(ExcludeOutboundPorts),
            ExcludedOutboundCidrs = Items(ExcludeOutboundCidrs),
            ExcludedUids = Items(ExcludeUids),
            DnsServer = string.IsNullOrEmpty(DnsAddress) ? null : new IPEndPoint(IPAddress.Parse(DnsAddress), DnsPort),
        };

        // Rendering checks the values of both families.
        _ = rules.Render(AddressFamily.InterNetwork, string.Empty);
        return rules;
    }
}
