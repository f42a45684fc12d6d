using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>Makes one <see cref="FeedUpstream"/> for the proxies of a datacenter.</summary>
internal sealed record UpstreamCompiler(string Datacenter, string TrustDomain)
{
    public bool IsLocalService(UpstreamDefinition upstream) =>
        upstream is { DestinationType: not UpstreamDefinition.PreparedQuery, DestinationPeer: "" }
        && (upstream.Datacenter.Length == 0 || upstream.Datacenter == Datacenter);

    /// <summary>An upstream that fails has an error of its own, so that the others and inbound traffic still work.</summary>
    /// <param name="input">Null if the token may not read the service.</param>
    public FeedUpstream Compile(UpstreamDefinition definition, ProxyInput? input, IConfigEntries entries)
    {
        var upstream = new FeedUpstream { Upstream = definition };
        if (input is not null && IsLocalService(definition))
        {
            DestinationConfig? destination = entries.ServiceDefaults(input.Service)?.Destination;
            upstream = upstream with { VirtualIps = input.VirtualIps, Frontends = input.Frontends, Destination = destination };
        }

        if (EscapeHatches.Find(EscapeHatches.Outbound, definition.Config) is { } key)
        {
            // Proxies look for an error only in an upstream of the type service.
            return upstream with
            {
                Upstream = definition with { DestinationType = "service" },
                Error = $"the proxy cannot enforce {key} of its Config",
            };
        }

        if (definition.DestinationType == UpstreamDefinition.PreparedQuery)
        {
            return upstream;
        }

        if (input is null && definition.DestinationPeer.Length == 0)
        {
            return upstream with { Error = $"{AclDenial.Denied}: token lacks service:read on {GoText.Quote(definition.DestinationName)}" };
        }

        var request = new ChainRequest(definition.DestinationName, Datacenter, TrustDomain)
        {
            EvaluateInDatacenter = definition.Datacenter,
            Peer = definition.DestinationPeer,
            Overrides = UpstreamSettings.OverridesOf(definition),
        };
        return ChainCompiler.TryCompile(entries, request, out DiscoveryChain? chain, out string? error)
            ? upstream with { Chain = chain }
            : upstream with { Error = error };
    }
}
