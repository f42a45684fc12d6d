using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>Makes the <see cref="ProxyFeed.Links"/> of a terminating gateway.</summary>
internal static class FeedLinks
{
    /// <summary>The named services come first, so that a gateway with too many services leaves out those of the wildcard.</summary>
    /// <remarks>A named service that the token may not read has an error. Of the wildcard's, such a service is not mentioned.</remarks>
    public static IReadOnlyList<FeedLink> Of(ProxyInputs inputs)
    {
        if (inputs.Settings.Entries.OfType<TerminatingGatewayEntry>().FirstOrDefault() is not { } gateway)
        {
            return [];
        }

        var unclaimed = inputs.Links.ToDictionary(static input => input.Service, StringComparer.Ordinal);
        List<FeedLink> links = [];
        foreach (LinkedService named in gateway.Services
            .Where(static service => service.Name != MeshNames.Wildcard)
            .DistinctBy(static service => service.Name, StringComparer.OrdinalIgnoreCase))
        {
            links.Add(unclaimed.Remove(named.Name, out ProxyInput? input) ? Of(named, input, inputs) : Hidden(named));
        }

        if (gateway.Services.FirstOrDefault(static service => service.Name == MeshNames.Wildcard) is { } wildcard)
        {
            links.AddRange(inputs.Links
                .Where(input => unclaimed.ContainsKey(input.Service))
                .Select(input => Of(wildcard with { Name = input.Service }, input, inputs)));
        }

        return links;
    }

    private static FeedLink Of(LinkedService service, ProxyInput input, ProxyInputs inputs) =>
        new() { Service = service, Protocol = inputs.Entries.ProtocolOf(service.Name), Entries = input.Entries };

    private static FeedLink Hidden(LinkedService service) => new()
    {
        Service = service,
        Error = $"{AclDenial.Denied}: the token needs service:write on {GoText.Quote(service.Name)}, and may not deny its intentions",
    };
}
