using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Acl.Login;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Peering;

/// <summary>What clients and peers send about peerings, and the rules for it.</summary>
internal static class PeeringBody
{
    /// <summary>Of a token and all that is sent about peerings. The certificates of some authorities are the largest part.</summary>
    public const int BytesMax = 128 * 1024;

    private const int NameCharactersMax = 64;

    /// <summary>Far more than a cluster has servers.</summary>
    private const int AddressesMax = 64;

    /// <exception cref="ApiRefusedException">400.</exception>
    public static T Read<T>(ApiRequest request, JsonTypeInfo<T> type)
        where T : class
    {
        if (request.Body.IsEmpty)
        {
            throw ApiRefusedException.BadRequest("The peering arguments must be provided in the body");
        }

        try
        {
            return JsonSerializer.Deserialize(request.Body.Span, type) ?? throw ApiRefusedException.BadRequest("The peering arguments must be provided in the body");
        }
        catch (JsonException mistake)
        {
            throw ApiRefusedException.BadRequest("Body decoding failed: " + mistake.Message);
        }
    }

    /// <summary>As in Go, a value that is <c>null</c> in the JSON becomes an empty string.</summary>
    public static StringMap MetaOf(Dictionary<string, string> meta) =>
        StringMap.Of(meta.Select(static pair => KeyValuePair.Create(pair.Key, pair.Value ?? string.Empty)));

    /// <summary>Names become labels of DNS names.</summary>
    /// <exception cref="ApiRefusedException">400.</exception>
    public static void RequireName(string name)
    {
        bool isGood = name.Length is > 0 and <= NameCharactersMax
            && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')
            && name[0] != '-' && name[^1] != '-';
        if (!isGood)
        {
            throw ApiRefusedException.BadRequest(
                $"a valid peer name has 1 to {NameCharactersMax} lower case letters, digits and hyphens, and neither begins nor ends with a hyphen");
        }
    }

    /// <returns>Null when it is fine.</returns>
    public static string? FindError(PeeringInvitation invitation)
    {
        if (invitation is not { CA: not null, ServerAddresses: not null, ServerName: not null, PeerID: not null, EstablishmentSecret: not null, Remote.Datacenter: not null })
        {
            return "parts of it are missing";
        }

        if (invitation.ServerAddresses.Count > AddressesMax)
        {
            return $"it has more than {AddressesMax} addresses";
        }

        if (invitation.ServerAddresses.Find(static address => !IsAddress(address)) is { } wrong)
        {
            return $"{wrong} is not the address of an HTTP API";
        }

        return invitation.CA.Count == 0 || IdentityProviderClient.HasCertificate(string.Join('\n', invitation.CA)) ? null : "it has authorities that are no certificates";
    }

    /// <summary>An address that a peer names is called by this server: nothing but HTTP, and no socket of this machine.</summary>
    public static bool IsAddress(string? address) =>
        Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps) && uri.Host.Length > 0;

    /// <summary>How this cluster can be reached; null where it cannot.</summary>
    /// <param name="api">The same on all servers.</param>
    /// <param name="servers">Their RPC addresses, for the hosts.</param>
    public static PeeringInvitation? Invite(PublicApi? api, IReadOnlyList<string> servers, string datacenter) => api is null ? null : new PeeringInvitation
    {
        CA = api.CaPem.Length == 0 ? [] : [api.CaPem],
        ServerName = api.ServerName,
        ServerAddresses = api.Host.Length > 0
            ? [UrlOf(api, IPAddress.Parse(api.Host))]
            : [.. servers.Select(server => UrlOf(api, IPEndPoint.Parse(server).Address))],
        Remote = new PeeringRemote { Datacenter = datacenter },
    };

    private static string UrlOf(PublicApi api, IPAddress host) => $"{api.Scheme}://{new IPEndPoint(host, api.Port)}";

    /// <summary>The peering as it is when the other cluster can be reached as it says.</summary>
    /// <remarks>A new token may have gone to another cluster than the last one, so the roots must be exchanged again.</remarks>
    public static PeeringRecord Follow(PeeringRecord peering, PeeringInvitation peer) => peering.WithoutTrust() with
    {
        State = PeeringState.Active,
        PeerId = peer.PeerID,
        PeerDatacenter = peer.Remote.Datacenter,
        PeerAddresses = peer.ServerAddresses,
        PeerAuthorities = string.Join('\n', peer.CA),
        PeerServerName = peer.ServerName,
        SecretForPeer = peer.EstablishmentSecret,
    };

    public static string ToToken(PeeringInvitation invitation) =>
        Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(invitation, ConsulJsonContext.Default.PeeringInvitation));

    /// <exception cref="ApiRefusedException">400.</exception>
    public static PeeringInvitation FromToken(string token)
    {
        byte[] text = new byte[Base64.GetMaxDecodedFromUtf8Length(Encoding.UTF8.GetByteCount(token))];
        if (!Convert.TryFromBase64String(token, text, out int length))
        {
            throw NoToken("it is not Base64");
        }

        try
        {
            PeeringInvitation? invitation = JsonSerializer.Deserialize(text.AsSpan(0, length), ConsulJsonContext.Default.PeeringInvitation);
            return invitation is null ? throw NoToken("it is empty")
                : FindError(invitation) is { } mistake ? throw NoToken(mistake)
                : invitation.ServerAddresses.Count == 0 || invitation.EstablishmentSecret.Length == 0 ? throw NoToken("it has no address or no secret")
                : invitation;
        }
        catch (JsonException mistake)
        {
            throw NoToken(mistake.Message);
        }
    }

    private static ApiRefusedException NoToken(string why) => ApiRefusedException.BadRequest("the peering token cannot be read: " + why);
}
