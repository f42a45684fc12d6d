using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.ConfigEntries;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>
/// One part of what an agent needs to configure a proxy. A token sees a part whole or not at all, so that ACL filtering cannot remove a
/// deny or change a chain unnoticed.
/// </summary>
/// <param name="Kind">One of the constants.</param>
/// <param name="Service">The proxy's service, or an upstream.</param>
public sealed record ProxyInput(string Kind, string Service, IReadOnlyList<ConfigEntry> Entries)
{
    /// <summary>The <c>proxy-defaults</c>, in <see cref="MeshTopics.Directory"/>. It has no service.</summary>
    public const string Defaults = "defaults";

    /// <summary>Says that each destination in <see cref="MeshTopics.Directory"/> is an implicit upstream, if no input names it.</summary>
    public const string Directory = "directory";

    /// <summary>A destination in that directory which the proxy may not call.</summary>
    public const string Excluded = "excluded";

    /// <summary>The intentions whose destination is the service or the wildcard.</summary>
    public const string Intentions = "intentions";

    /// <summary>The JWT providers that the intentions, links and routes name.</summary>
    public const string JwtProviders = "jwt-providers";

    /// <summary>The names of the peers that a service is exported to.</summary>
    public const string PeerExport = "peer-export";

    /// <summary>The trust domains and roots of the peers that the other inputs name.</summary>
    public const string PeerTrust = "peer-trust";

    /// <summary>The entry of an API gateway with its routes and certificates.</summary>
    public const string Routes = "routes";

    /// <summary>The defaults of the service, the <c>mesh</c> entry, and a gateway's entry.</summary>
    public const string Settings = "settings";

    /// <summary>A service that a mesh gateway routes to, with its resolver.</summary>
    public const string Target = "target";

    /// <summary>The defaults, the resolver and the intentions of a service that a terminating gateway links.</summary>
    public const string Link = "link";

    /// <summary>The entries of an upstream's discovery chain.</summary>
    public const string Upstream = "upstream";

    /// <summary>Text doubles in memory, and each string, list and record has a header.</summary>
    private const int BytesPerJsonByte = 4;

    /// <summary>Room for the deepest entry that <see cref="MeshJson"/> reads, within a list of inputs.</summary>
    private static readonly JsonDocumentOptions _jsonOptions = new() { MaxDepth = 128 };

    /// <summary>A change of one route sends all routes of its gateway again. Entries are immutable.</summary>
    private static readonly ConditionalWeakTable<ConfigEntry, byte[]> _encoded = [];

    /// <summary>At an agent, <see cref="Routes"/> has its entries only in this form, as JSON: the agent just passes them on.</summary>
    public IReadOnlyList<byte[]> EncodedRoutes { get; init; } = [];

    /// <summary>Of <see cref="PeerExport"/> and <see cref="PeerTrust"/>.</summary>
    public IReadOnlyList<FeedPeer> Peers { get; init; } = [];

    /// <summary>Of <see cref="Intentions"/>.</summary>
    public bool AllowsByDefault { get; init; }

    /// <summary>Of an <see cref="Upstream"/>.</summary>
    public IReadOnlyList<string> VirtualIps { get; init; } = [];

    /// <summary>Of an <see cref="Upstream"/>: the text of each <see cref="Frontend"/> of its instances.</summary>
    public IReadOnlyList<string> Frontends { get; init; } = [];

    /// <summary>An <see cref="Upstream"/> that a transparent proxy may call, or that an ingress gateway exposes.</summary>
    public bool IsImplicit { get; init; }

    /// <summary>An implicit upstream that the proxy may not call. It is a destination, whose gateway must refuse the call.</summary>
    public bool IsDenied { get; init; }

    /// <summary>Of <see cref="Directory"/>: a directory with a lower index may lack destinations that the proxy has had.</summary>
    public ulong DirectoryIndexMin { get; init; }

    /// <inheritdoc cref="KeyOf"/>
    public string Key => KeyOf(Kind, Service);

    /// <summary>Of the JSON that the input was parsed from.</summary>
    public UInt128 Digest { get; private init; }

    /// <summary>An estimate of the memory of an input that was parsed.</summary>
    internal long SizeBytes { get; private init; }

    /// <summary>Identifies an input in a feed. It is ASCII, so that the ordinal order is that of the bytes.</summary>
    public static string KeyOf(string kind, string service) => $"{kind}/{Uri.EscapeDataString(service)}";

    /// <exception cref="JsonException">The text is no JSON.</exception>
    public static ProxyInput Parse(ReadOnlySpan<byte> json) => Read(JsonElement.Parse(json, _jsonOptions));

    /// <summary>Identifies a text, also against somebody who chooses it.</summary>
    public static UInt128 DigestOf(ReadOnlySpan<byte> json)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(json, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    /// <param name="getOrParse">Returns a known input with that <see cref="Digest"/>, or else calls the function.</param>
    /// <inheritdoc cref="Parse"/>
    public static ProxyInput[] ParseList(ReadOnlyMemory<byte> json, Func<UInt128, Func<ProxyInput>, ProxyInput> getOrParse)
    {
        using var list = JsonDocument.Parse(json, _jsonOptions);
        return [.. list.RootElement.EnumerateArray().Select(Get)];

        ProxyInput Get(JsonElement item) => getOrParse(DigestOf(JsonMarshal.GetRawUtf8Value(item)), () => Read(item));
    }

    internal static void Write(GoJsonWriter json, ProxyInput input)
    {
        json.BeginObject();
        json.Name("Kind"u8);
        json.String(input.Kind);
        json.Name("Service"u8);
        json.String(input.Service);
        json.Name("Entries"u8);
        json.EncodedArray(input.Kind == Routes ? input.Entries.Select(EncodeOnce) : input.Entries.Select(MeshJson.Serialize));
        if (input.Peers.Count > 0)
        {
            json.Name("Peers"u8);
            json.Value(GoJsonParser.Parse(MeshJson.Serialize(input.Peers)));
        }

        json.Name("AllowsByDefault"u8);
        json.Bool(input.AllowsByDefault);
        json.Name("VirtualIPs"u8);
        RecordJson.WriteTexts(json, input.VirtualIps);
        if (input.Frontends.Count > 0)
        {
            json.Name("Frontends"u8);
            RecordJson.WriteTexts(json, input.Frontends);
        }

        json.Name("Implicit"u8);
        json.Bool(input.IsImplicit);
        if (input.IsDenied)
        {
            json.Name("Denied"u8);
            json.Bool(input.IsDenied);
        }

        if (input.DirectoryIndexMin > 0)
        {
            json.Name("DirectoryIndexMin"u8);
            json.Number(input.DirectoryIndexMin);
        }

        json.EndObject();
    }

    /// <summary>The input as a reader of that format version gets it.</summary>
    internal ProxyInput For(FormatVersion reader, EntryDowngrader downgrader) =>
        reader >= FormatVersions.Current ? this : this with { Entries = downgrader.For(reader, Entries) };

    internal bool IsVisibleTo(Authorizer authorizer)
    {
        return Kind switch
        {
            // Every token may read proxy-defaults.
            Defaults => true,
            Intentions => MayRead(AclResource.Intention),
            JwtProviders => MayRead(AclResource.Service) && JwtInputs.AreVisibleTo(authorizer),
            Link => MayRead(AclResource.Service) && MayRead(AclResource.Intention),
            Routes => MayRead(AclResource.Service) && authorizer.May(AclAccess.Read, AclResource.Mesh, string.Empty),
            _ => MayRead(AclResource.Service),
        };

        bool MayRead(AclResource resource) => authorizer.May(AclAccess.Read, resource, Service);
    }

    internal bool IsSame(ProxyInput other) =>
        (Kind, Service, AllowsByDefault, IsImplicit) == (other.Kind, other.Service, other.AllowsByDefault, other.IsImplicit)
        && (IsDenied, DirectoryIndexMin) == (other.IsDenied, other.DirectoryIndexMin)
        && Entries.SequenceEqual<ConfigEntry>(other.Entries, ReferenceEqualityComparer.Instance)
        && Peers.SequenceEqual(other.Peers)
        && VirtualIps.SequenceEqual(other.VirtualIps, StringComparer.Ordinal)
        && Frontends.SequenceEqual(other.Frontends, StringComparer.Ordinal);

    private static ProxyInput Read(JsonElement json)
    {
        string kind = json.GetProperty("Kind").GetString()!;
        return new ProxyInput(kind, json.GetProperty("Service").GetString()!, kind == Routes ? [] : Items("Entries", ReadEntry))
        {
            EncodedRoutes = kind == Routes ? Items("Entries", static entry => JsonMarshal.GetRawUtf8Value(entry).ToArray()) : [],
            Peers = Items("Peers", static peer => MeshJson.Parse<FeedPeer>(JsonMarshal.GetRawUtf8Value(peer))),
            AllowsByDefault = IsTrue("AllowsByDefault"),
            VirtualIps = Items("VirtualIPs", static address => address.GetString()!),
            Frontends = Items("Frontends", static frontend => frontend.GetString()!),
            IsImplicit = IsTrue("Implicit"),
            IsDenied = IsTrue("Denied"),
            DirectoryIndexMin = json.TryGetProperty("DirectoryIndexMin", out JsonElement index) ? index.GetUInt64() : 0,
            Digest = DigestOf(JsonMarshal.GetRawUtf8Value(json)),
            SizeBytes = (long)BytesPerJsonByte * JsonMarshal.GetRawUtf8Value(json).Length,
        };

        bool IsTrue(string name) => json.TryGetProperty(name, out JsonElement flag) && flag.GetBoolean();

        T[] Items<T>(string name, Func<JsonElement, T> read) =>
            json.TryGetProperty(name, out JsonElement list) ? [.. list.EnumerateArray().Select(read)] : [];
    }

    private static ConfigEntry ReadEntry(JsonElement json) => MeshJson.ParseEntry(JsonMarshal.GetRawUtf8Value(json), strict: false);

    private static byte[] EncodeOnce(ConfigEntry entry) => _encoded.GetValue(entry, MeshJson.Serialize);
}
