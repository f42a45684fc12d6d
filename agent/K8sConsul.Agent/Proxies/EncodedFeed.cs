using System.Buffers.Binary;
using System.Security.Cryptography;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Proxies;

/// <summary>A <see cref="ProxyFeed"/> as JSON. Its long lists are encoded once, for both the hash and the response.</summary>
internal sealed class EncodedFeed
{
    private const int HashBytes = 12;
    private const int DigestBytes = 16;

    private readonly byte[] _registration;
    private readonly byte[][] _entries;
    private readonly FeedList _gatewayServices;
    private readonly byte[] _rest;

    /// <param name="registration">Takes the place of <see cref="ProxyFeed.Service"/>.</param>
    /// <param name="routes">Follow the feed's own entries.</param>
    /// <param name="upstreams">Take the place of <see cref="ProxyFeed.Upstreams"/>.</param>
    public EncodedFeed(ProxyFeed feed, byte[] registration, IReadOnlyList<byte[]> routes, FeedList upstreams)
    {
        _registration = registration;
        _entries = [.. feed.Entries.Select(MeshJson.Serialize), .. routes];
        Upstreams = upstreams;
        _gatewayServices = new FeedList([.. feed.MeshGateway?.Services.Select(ItemOf) ?? []]);
        FeedMeshGateway? gateway = feed.MeshGateway is { } whole ? whole with { Services = [] } : null;
        _rest = MeshJson.Serialize(feed with { Entries = [], MeshGateway = gateway });

        byte[] lists = new byte[2 * DigestBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(lists, upstreams.Digest());
        BinaryPrimitives.WriteUInt128LittleEndian(lists.AsSpan(DigestBytes), _gatewayServices.Digest());
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (byte[] part in _entries.Append(lists).Append(_rest).Append(_registration))
        {
            hash.AppendData(part);
        }

        Hash = Convert.ToHexStringLower(hash.GetHashAndReset(), 0, HashBytes);
    }

    public string Hash { get; }

    public FeedList Upstreams { get; }

    /// <summary>Whether <see cref="Upstreams"/> has the destinations of a transparent proxy.</summary>
    public bool IsTransparent { get; init; }

    /// <param name="known">If given, the long lists have only the <see cref="FeedChanges"/> since that feed.</param>
    public void Write(GoJsonWriter json, EncodedFeed? known)
    {
        json.BeginObject();
        json.Name(nameof(ProxyFeed.Hash));
        json.String(Hash);
        (FeedList upstreams, FeedList gatewayServices) = known is null ? (Upstreams, _gatewayServices) : WriteChanges(json, known);
        json.Name(nameof(ProxyFeed.Service));
        json.Value(GoJsonParser.Parse(_registration));
        json.Name(nameof(ProxyFeed.Entries));
        json.EncodedArray(_entries);
        json.Name(nameof(ProxyFeed.Upstreams));
        upstreams.Write(json);
        foreach ((string name, GoJsonValue value) in GoJsonParser.Parse(_rest).Members)
        {
            if (name == nameof(ProxyFeed.MeshGateway))
            {
                json.Name(name);
                WriteGateway(json, value, gatewayServices);
            }
            else if (name is not (nameof(ProxyFeed.Service) or nameof(ProxyFeed.Entries) or nameof(ProxyFeed.Upstreams)))
            {
                json.Name(name);
                json.Value(value);
            }
        }

        json.EndObject();
    }

    private static FeedItem ItemOf(FeedGatewayService service) => new(Uri.EscapeDataString(service.Name), MeshJson.Serialize(service));

    private static void WriteGateway(GoJsonWriter json, GoJsonValue rest, FeedList services)
    {
        json.BeginObject();
        foreach ((string name, GoJsonValue value) in rest.Members)
        {
            json.Name(name);
            json.Value(value);
        }

        if (services.Count > 0)
        {
            json.Name(nameof(FeedMeshGateway.Services));
            services.Write(json);
        }

        json.EndObject();
    }

    /// <returns>The items that the changes add.</returns>
    private (FeedList Upstreams, FeedList GatewayServices) WriteChanges(GoJsonWriter json, EncodedFeed known)
    {
        (IReadOnlyList<FeedSplice> Splices, FeedList Added) upstreams = Upstreams.ChangesSince(known.Upstreams);
        (IReadOnlyList<FeedSplice> Splices, FeedList Added) services = _gatewayServices.ChangesSince(known._gatewayServices);
        var changes = new FeedChanges { Since = known.Hash, Upstreams = upstreams.Splices, GatewayServices = services.Splices };
        json.Name(nameof(ProxyFeed.Changes));
        json.Value(GoJsonParser.Parse(MeshJson.Serialize(changes)));
        return (upstreams.Added, services.Added);
    }
}
