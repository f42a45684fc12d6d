using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>What happens to a share of a rule's requests: an <see cref="Error"/>, else a <see cref="Redirect"/>, else forwarding.</summary>
internal sealed record ApiTarget(int Weight)
{
    /// <summary>Why the gateway responds with status 500.</summary>
    public string? Error { get; init; }

    public GatewayRedirect? Redirect { get; init; }

    public string Backend { get; init; } = string.Empty;

    /// <inheritdoc cref="Destination.Upstreams"/>
    public RouteTable[] Upstreams { get; init; } = [];

    public BackendChains Chains { get; init; } = BackendChains.None;

    public RouteOverrides Overrides { get; init; } = new();

    /// <summary>In the order in which they apply: the rule's, then the target's.</summary>
    public HeaderChanges[] RequestHeaders { get; init; } = [];

    /// <inheritdoc cref="RequestHeaders"/>
    public HeaderChanges[] ResponseHeaders { get; init; } = [];

    /// <inheritdoc cref="GatewayFilters.Hostname"/>
    public string Hostname { get; init; } = string.Empty;

    /// <summary>For the forwarded request, or for the location of the redirect.</summary>
    public PathChange? Path { get; init; }

    /// <summary>Whether its filters change the host, the path or the method that a service reads.</summary>
    public bool Rewrites => Path is not null || Hostname.Length > 0 || Array.Exists(RequestHeaders, static it => it.ChangesReading);

    /// <summary>Whether it keeps the path, and rewrites nothing else that the other target does not rewrite in the same way.</summary>
    public bool ForwardsLike(ApiTarget other)
    {
        if (Path is not null || (Hostname.Length > 0 && !Hostname.Equals(other.Hostname, StringComparison.OrdinalIgnoreCase)))
        {
            return false;
        }

        foreach (HeaderChanges changes in RequestHeaders)
        {
            foreach ((string Name, string Text) header in changes.ReadingHeaders)
            {
                if (!other.Sends(header))
                {
                    return false;
                }
            }
        }

        return true;
    }

    private bool Sends((string Name, string Text) header)
    {
        foreach (HeaderChanges changes in RequestHeaders)
        {
            if (changes.ReadingHeaders.Contains(header))
            {
                return true;
            }
        }

        return false;
    }
}
