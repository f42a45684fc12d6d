using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using K8sConsul.Agent.Cluster;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.PreparedQueries;

namespace K8sConsul.Agent.Dns;

/// <summary>The catalog of clients for DNS, and that of other datacenters: asks a server by the calls that any client makes.</summary>
internal sealed class RpcDnsCatalog(IClusterApi cluster, Func<ApiSource> source, Func<string> token, string datacenter) : IDnsCatalog
{
    private static readonly Dictionary<string, string> _noHeaders = new(StringComparer.Ordinal);

    public async ValueTask<DnsLookup<DnsNode>> FindNodeAsync(string datacenterAsked, string name, DnsConsistency consistency, CancellationToken cancellation)
    {
        using ApiResponse answer = await InvokeAsync($"/v1/catalog/node/{name}", consistency, cancellation, datacenterAsked).ConfigureAwait(false);
        if (answer.Status != 200)
        {
            return Missing<DnsNode>(answer);
        }

        CatalogNodeServices? found = JsonSerializer.Deserialize(answer.Body.Span, ConsulJsonContext.Default.CatalogNodeServices);

        // The endpoint also finds nodes by ID, which names of DNS do not.
        return found?.Node is { } node && string.Equals(node.Node, name, StringComparison.OrdinalIgnoreCase)
            ? DnsLookup<DnsNode>.Found(Node(node), version: null, ResponseAge.Of(answer))
            : DnsLookup<DnsNode>.Without(DnsLookupStatus.NotFound, ResponseAge.Of(answer));
    }

    public async ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> FindInstancesAsync(
        DnsServiceQuery query, DnsConsistency consistency, CancellationToken cancellation)
    {
        if (query.Peer.Length > 0)
        {
            return await FindAtPeerAsync(query, consistency, cancellation).ConfigureAwait(false);
        }

        string endpoint = query.Kind switch { DnsServiceKind.Connect => "connect", DnsServiceKind.Ingress => "ingress", _ => "service" };
        using ApiResponse answer = await InvokeAsync($"/v1/health/{endpoint}/{query.Service}", consistency, cancellation, query.Datacenter, query.Tag).ConfigureAwait(false);
        if (answer.Status != 200)
        {
            return Missing<IReadOnlyList<DnsInstance>>(answer);
        }

        List<ServiceEntry> entries = JsonSerializer.Deserialize(answer.Body.Span, ConsulJsonContext.Default.ListServiceEntry) ?? [];
        return DnsLookup<IReadOnlyList<DnsInstance>>.Found(entries.ConvertAll(Instance), version: null, ResponseAge.Of(answer));
    }

    private async ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> FindAtPeerAsync(
        DnsServiceQuery query, DnsConsistency consistency, CancellationToken cancellation)
    {
        using ApiResponse answer = await InvokeAsync($"/v1/health/service/{query.Service}", consistency, cancellation, tag: query.Tag, peer: query.Peer).ConfigureAwait(false);
        if (answer.Status != 200)
        {
            bool isUnknown = answer.Status == 403 || answer.Code == RefusalCode.UnknownPeer;
            return DnsLookup<IReadOnlyList<DnsInstance>>.Without(isUnknown ? DnsLookupStatus.NotFound : DnsLookupStatus.Failed) with
            {
                Error = ErrorOf(answer),
            };
        }

        List<ServiceEntry> entries = JsonSerializer.Deserialize(answer.Body.Span, ConsulJsonContext.Default.ListServiceEntry) ?? [];
        return DnsLookup<IReadOnlyList<DnsInstance>>.Found(entries.ConvertAll(PeerInstance), version: null, ResponseAge.Of(answer));
    }

    public async ValueTask<DnsLookup<DnsReverseMatch>> FindByAddressAsync(IPAddress address, DnsConsistency consistency, CancellationToken cancellation)
    {
        // Nothing that could be watched: the answer is not kept.
        using ApiResponse answer = await InvokeAsync(
            CatalogEndpoints.AddressOwnerPath + address, consistency with { UseCache = false }, cancellation).ConfigureAwait(false);
        if (answer.Status == 404)
        {
            return await FindAmongAllAsync(address, consistency, cancellation).ConfigureAwait(false);
        }

        if (answer.Status != 200)
        {
            return DnsLookup<DnsReverseMatch>.Without(DnsLookupStatus.Failed) with { Error = ErrorOf(answer) };
        }

        return GoJsonParser.Parse(answer.Body.Span).Members is [var (kind, name), ..]
            ? DnsLookup<DnsReverseMatch>.Found(new DnsReverseMatch(name.Text, IsService: kind == "Service", datacenter), version: null, ResponseAge.Of(answer))
            : DnsLookup<DnsReverseMatch>.Without(DnsLookupStatus.NotFound, ResponseAge.Of(answer));
    }

    public async ValueTask<DnsLookup<IPAddress>> FindVirtualIpAsync(
        string datacenterAsked, string service, DnsConsistency consistency, CancellationToken cancellation)
    {
        using ApiResponse response =
            await InvokeAsync(MeshCatalogPaths.VirtualIp + service, consistency, cancellation, datacenterAsked).ConfigureAwait(false);
        return response.Status == 200
            ? DnsLookup<IPAddress>.Found(IPAddress.Parse(response.Body.Span), version: null, ResponseAge.Of(response))
            : Missing<IPAddress>(response);
    }

    public async ValueTask<DnsLookup<DnsQueryResult>> ExecuteQueryAsync(DnsPreparedQuery query, DnsConsistency consistency, CancellationToken cancellation)
    {
        using ApiResponse answer = await InvokeAsync(
            $"/v1/query/{query.NameOrId}/execute", consistency, cancellation, query.Datacenter, client: query.Source).ConfigureAwait(false);
        if (answer.Status != 200)
        {
            return Missing<DnsQueryResult>(answer);
        }

        DnsQueryResult result = answer.Result is LocalQueryResult local
            ? new(local.Datacenter, local.Service, TtlOf(local.Ttl), DnsRecords.Instances(local.Instances, tag: string.Empty))
            : ReadQueryResult(answer);
        return DnsLookup<DnsQueryResult>.Found(result, version: null, ResponseAge.Of(answer));
    }

    private DnsQueryResult ReadQueryResult(ApiResponse answer)
    {
        PreparedQueryResult found = JsonSerializer.Deserialize(answer.Body.Span, ConsulJsonContext.Default.PreparedQueryResult) ?? new();
        return string.IsNullOrEmpty(found.PeerName)
            ? new(found.Datacenter, found.Service, TtlOf(found.DNS.TTL), found.Nodes.ConvertAll(Instance))
            : new(datacenter, found.Service, TtlOf(found.DNS.TTL), found.Nodes.ConvertAll(PeerInstance));
    }

    /// <summary>The rules for queries leave no other text than a duration.</summary>
    private static TimeSpan? TtlOf(string text) => text.Length > 0 && GoDuration.TryParse(text, out GoDuration given, out _)
        ? TimeSpan.FromTicks(given.Nanoseconds / TimeSpan.NanosecondsPerTick)
        : null;

    /// <summary>For servers of the first release, which cannot search for an address: a call for the nodes, and one for each service.</summary>
    private async ValueTask<DnsLookup<DnsReverseMatch>> FindAmongAllAsync(IPAddress address, DnsConsistency consistency, CancellationToken cancellation)
    {
        consistency = consistency with { UseCache = false };
        using ApiResponse? nodes = await CallAsync("/v1/catalog/nodes", consistency, cancellation).ConfigureAwait(false);
        using ApiResponse? services = await CallAsync("/v1/catalog/services", consistency, cancellation).ConfigureAwait(false);
        if (nodes is null || services is null)
        {
            return DnsLookup<DnsReverseMatch>.Without(DnsLookupStatus.Failed);
        }

        List<CatalogNode> known = JsonSerializer.Deserialize(nodes.Body.Span, ConsulJsonContext.Default.ListCatalogNode) ?? [];
        if (known.Find(node => address.Equals(AnswerBuilder.ParseAddress(node.Address))) is { } owner)
        {
            return DnsLookup<DnsReverseMatch>.Found(new DnsReverseMatch(owner.Node, IsService: false, datacenter), version: null, ResponseAge.Of(nodes));
        }

        Dictionary<string, List<string>> names = JsonSerializer.Deserialize(services.Body.Span, ConsulJsonContext.Default.DictionaryStringListString) ?? [];
        foreach (string name in names.Keys.Order(StringComparer.Ordinal))
        {
            using ApiResponse? instances = await CallAsync($"/v1/catalog/service/{name}", consistency, cancellation).ConfigureAwait(false);
            if (instances is not null
                && JsonSerializer.Deserialize(instances.Body.Span, ConsulJsonContext.Default.ListCatalogService) is { } rows
                && rows.Exists(row => address.Equals(AnswerBuilder.ParseAddress(row.ServiceAddress))))
            {
                return DnsLookup<DnsReverseMatch>.Found(new DnsReverseMatch(name, IsService: true, datacenter), version: null, ResponseAge.Of(instances));
            }
        }

        return DnsLookup<DnsReverseMatch>.Without(DnsLookupStatus.NotFound, ResponseAge.Of(nodes));
    }

    /// <returns>Null when the server could not answer.</returns>
    private async ValueTask<ApiResponse?> CallAsync(string path, DnsConsistency consistency, CancellationToken cancellation)
    {
        ApiResponse answer = await InvokeAsync(path, consistency, cancellation).ConfigureAwait(false);
        if (answer.Status == 200)
        {
            return answer;
        }

        answer.Dispose();
        return null;
    }

    private ValueTask<ApiResponse> InvokeAsync(
        string path, DnsConsistency consistency, CancellationToken cancellation, string datacenterAsked = "", string tag = "", IPAddress? client = null, string peer = "")
    {
        var query = new List<KeyValuePair<string, string>>();
        if (consistency.AllowStale)
        {
            query.Add(new("stale", string.Empty));
        }

        if (consistency.UseCache)
        {
            query.Add(new("cached", string.Empty));
        }

        if (!IsLocal(datacenterAsked))
        {
            query.Add(new("dc", datacenterAsked));
        }

        if (peer.Length > 0)
        {
            query.Add(new("peer", peer));
        }

        if (tag.Length > 0)
        {
            query.Add(new("tag", tag));
        }

        return cluster.InvokeAsync(
            new ApiRequest
            {
                Method = "GET",
                Path = path,
                Query = ApiQuery.Of(query),
                Source = client is null ? source() : source() with { ClientAddress = client.ToString() },
                Token = token(),

                // The cache keeps bodies.
                AcceptsResult = !consistency.UseCache,
                Headers = consistency is { UseCache: true, CacheMaxAge.Ticks: > 0 } ? AtMost(consistency.CacheMaxAge) : _noHeaders,
            },
            cancellation);
    }

    private static DnsLookup<T> Missing<T>(ApiResponse answer)
        where T : class => DnsLookup<T>.Without(WhyNot(answer), ResponseAge.Of(answer)) with { Error = ErrorOf(answer) };

    private static string ErrorOf(ApiResponse answer) =>
        answer.Body.IsEmpty ? $"status {answer.Status}" : Encoding.UTF8.GetString(answer.Body.Span);

    private static DnsLookupStatus WhyNot(ApiResponse answer) =>
        answer.Status == 404 ? DnsLookupStatus.NotFound
        : answer.Code == RefusalCode.UnknownDatacenter ? DnsLookupStatus.UnknownDatacenter
        : DnsLookupStatus.Failed;

    /// <summary>The agent's cache is asked as an HTTP client asks it, in whole seconds.</summary>
    private static Dictionary<string, string> AtMost(TimeSpan age) => new(StringComparer.Ordinal)
    {
        ["cache-control"] = string.Create(CultureInfo.InvariantCulture, $"max-age={(long)Math.Ceiling(age.TotalSeconds)}"),
    };

    private static DnsNode Node(CatalogNode node) => new(node.Node, node.Datacenter, node.Address)
    {
        TaggedAddresses = node.TaggedAddresses ?? DnsEmpty.Texts,
        Meta = node.Meta ?? DnsEmpty.Texts,
    };

    /// <summary>The nodes of another cluster have no names here, so that each instance is shown with an address.</summary>
    private static DnsInstance PeerInstance(ServiceEntry entry) =>
        Instance(entry) with { Address = entry.Service.Address.Length > 0 ? entry.Service.Address : entry.Node.Address };

    private static DnsInstance Instance(ServiceEntry entry)
    {
        DnsHealth worst = DnsHealth.Passing;
        foreach (HealthCheck check in entry.Checks)
        {
            DnsHealth health = check.Status switch
            {
                "critical" => DnsHealth.Critical,
                "warning" => DnsHealth.Warning,
                _ => DnsHealth.Passing,
            };
            worst = health > worst ? health : worst;
        }

        return new DnsInstance(Node(entry.Node), entry.Service.Service, entry.Service.Address, entry.Service.Port, worst)
        {
            TaggedAddresses = entry.Service.TaggedAddresses?
                .ToDictionary(t => t.Key, t => new DnsServiceAddress(t.Value.Address, t.Value.Port), StringComparer.Ordinal) ?? DnsEmpty.Addresses,
            Ports = entry.Service.Ports?.ConvertAll(port => new State.Records.NamedPort(port.Name, port.Port, port.Default)) ?? [],
            Tags = (IReadOnlyList<string>?)entry.Service.Tags ?? [],
            WeightPassing = entry.Service.Weights?.Passing ?? 1,
            WeightWarning = entry.Service.Weights?.Warning ?? 1,
            Locality = DnsLocality.OfInstance(LocalityOf(entry.Service.Locality), LocalityOf(entry.Node.Locality)),
        };
    }

    private static DnsLocality LocalityOf(Locality? locality) =>
        locality is null ? DnsLocality.None : new DnsLocality(locality.Region, locality.Zone);

    private bool IsLocal(string asked) => asked.Length == 0 || string.Equals(asked, datacenter, StringComparison.OrdinalIgnoreCase);
}
