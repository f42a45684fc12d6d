using System.Globalization;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary>What the mesh proxy and its tools read. HashiCorp's Consul lacks <c>Config</c> and <see cref="Health"/>.</summary>
public static class ProxyApi
{
    /// <summary>A registered proxy's merged settings, intentions and discovery chains.</summary>
    /// <param name="hash">Blocks while the response has this hash; null returns at once.</param>
    public static ConsulRequest<byte[]> Config(string proxyId, string? hash, TimeSpan wait) =>
        Get("/v1/agent/connect/proxy-config/" + proxyId).With("hash", hash).With(new QueryOptions { WaitTime = wait });

    /// <summary>The same for a proxy without a registration.</summary>
    public static ConsulRequest<byte[]> Config(string service, IEnumerable<string> upstreams, string? hash, TimeSpan wait) =>
        upstreams.Aggregate(
            Config(string.Empty, hash, wait).With("service", service), static (request, name) => request.With("upstream", name));

    /// <summary>Makes a <c>Config</c> request without a registration ask for a gateway of this kind in place of a sidecar.</summary>
    public static ConsulRequest<byte[]> WithKind(ConsulRequest<byte[]> config, string kind) => config.With("kind", kind);

    /// <summary>Adds upstreams that peers export to the <c>Config</c> request of a proxy without a registration.</summary>
    public static ConsulRequest<byte[]> WithPeerUpstreams(ConsulRequest<byte[]> config, IEnumerable<(string Peer, string Service)> all) =>
        all.Aggregate(config, static (request, upstream) => request.With("peer-upstream", $"{upstream.Peer}/{upstream.Service}"));

    /// <summary>Adds the highest format version of config entries that the proxy reads to a <c>Config</c> request.</summary>
    public static ConsulRequest<byte[]> WithFormatVersion(ConsulRequest<byte[]> config, int version) =>
        config.With("format-version", version.ToString(CultureInfo.InvariantCulture));

    /// <summary>Lets the agent answer a <c>Config</c> request with the changes since the feed whose hash it states.</summary>
    /// <remarks>The agent sends the whole feed if it no longer knows that one. Agents before 2.3 always do.</remarks>
    public static ConsulRequest<byte[]> WithChanges(ConsulRequest<byte[]> config) => config.WithFlag("changes");

    /// <summary>Blocks until one of the targets has passed its index, and returns the instances of those that have.</summary>
    public static ConsulRequest<byte[]> Health(
        IEnumerable<(string Service, string Datacenter, string Filter, ulong Index)> targets, TimeSpan wait)
    {
        IEnumerable<ProxyHealthTarget> converted = targets.Select(static it =>
            new ProxyHealthTarget { Service = it.Service, Datacenter = it.Datacenter, Filter = it.Filter, Index = it.Index });
        return HealthOf(converted, wait);
    }

    /// <inheritdoc cref="Health"/>
    public static ConsulRequest<byte[]> HealthOf(IEnumerable<ProxyHealthTarget> targets, TimeSpan wait)
    {
        ConsulRequest<byte[]> request = Get("/v1/agent/connect/proxy-health").With(new QueryOptions { WaitTime = wait });
        foreach (ProxyHealthTarget target in targets)
        {
            request.With("target", target.ToQuery());
        }

        return request;
    }

    /// <summary>Makes a <see cref="Health"/> request report why a target has no instances, and return when that reason changes.</summary>
    /// <param name="known">For each target, the <c>Absence</c> of its last result, or <c>none</c>. Agents before 2.1 ignore it.</param>
    public static ConsulRequest<byte[]> WithAbsences(ConsulRequest<byte[]> health, IEnumerable<string> known) =>
        health.With("absences", string.Join('.', known));

    /// <summary>The mesh instances of a service, with the central configuration merged into their registrations.</summary>
    public static ConsulRequest<List<ServiceEntry>> MergedInstances(string service, QueryOptions options) =>
        HealthApi.Connect(service, options: options).WithFlag("merge-central-config");

    /// <summary>A service's discovery chain, as an upstream with these settings gets it.</summary>
    /// <param name="datacenter">Of the targets that name none; empty for the agent's.</param>
    /// <param name="overrides">JSON, such as <c>{"OverrideProtocol":"tcp"}</c>.</param>
    public static ConsulRequest<byte[]> DiscoveryChain(string service, string datacenter, ReadOnlyMemory<byte> overrides) =>
        new ConsulRequest<byte[]>("POST", "/v1/discovery-chain/" + service, static answer => answer.RequireOk().Body) { Body = overrides }
            .With("compile-dc", datacenter);

    /// <summary>The mesh instances that a prepared query selects.</summary>
    public static ConsulRequest<byte[]> ExecuteQuery(string nameOrId, string datacenter) =>
        Get($"/v1/query/{nameOrId}/execute").With("connect", "true").With(new QueryOptions { Datacenter = datacenter, AllowStale = true });

    /// <summary>Tells the agent the outcomes of a proxy's work. Agents before 2.2 respond with 404.</summary>
    internal static ConsulRequest<Nothing> Report(ReadOnlyMemory<byte> json) =>
        new("PUT", "/v1/agent/connect/report", ApiRequest.ReadNothing) { Body = json };

    /// <summary>The traffic and the findings that the proxies of a service have reported, as JSON.</summary>
    internal static ConsulRequest<byte[]> Traffic(string service, QueryOptions options) =>
        new ConsulRequest<byte[]>("GET", "/v1/internal/ui/traffic", static answer => answer.RequireOk().Body)
            .With("service", service)
            .With(options);

    /// <summary>What the agent has found about itself and its proxies. Agents before 2.2 respond with 404.</summary>
    internal static ConsulRequest<byte[]> AgentFindings() => new("GET", "/v1/agent/findings", static answer => answer.RequireOk().Body);

    /// <summary>Lets the agent answer a <see cref="Health"/> request with the changes of each list. Agents before 2.3 ignore it.</summary>
    /// <param name="known">For each target, the <c>Hash</c> of its last result, or the empty string.</param>
    internal static ConsulRequest<byte[]> WithHashes(ConsulRequest<byte[]> health, IEnumerable<string> known) =>
        health.With("hashes", string.Join('.', known.Select(static hash => hash.Length > 0 ? hash : "none")));

    private static ConsulRequest<byte[]> Get(string path) => new("GET", path, static answer => answer.RequireOk().Body);
}
