using System.Globalization;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/peering</c> and what is exported to peers.</summary>
public static class PeeringApi
{
    /// <summary>What clusters ask each other for. It is below the paths of the API that both have.</summary>
    public const string BetweenPeers = "/v1/internal/peering/";

    private const string ConfigPath = "/v1/config";

    private static ConsulJsonContext Json => ConsulJsonContext.Default;

    public static ConsulRequest<PeeringTokenResponse> GenerateToken(PeeringTokenRequest request, QueryOptions? options = null)
    {
        return new ConsulRequest<PeeringTokenResponse>("POST", "/v1/peering/token", answer => answer.RequireOk().ReadJson(Json.PeeringTokenResponse))
        {
            Body = ApiRequest.ToJson(request, Json.PeeringTokenRequest),
        }.With(options);
    }

    public static ConsulRequest<Nothing> Establish(PeeringEstablishRequest request, QueryOptions? options = null)
    {
        return new ConsulRequest<Nothing>("POST", "/v1/peering/establish", ApiRequest.ReadNothing)
        {
            Body = ApiRequest.ToJson(request, Json.PeeringEstablishRequest),
        }.With(options);
    }

    /// <summary>Null when there is none of that name.</summary>
    public static ConsulRequest<Peering?> Get(string name, QueryOptions? options = null)
    {
        return new ConsulRequest<Peering?>(
            "GET", "/v1/peering/" + name, answer => answer.StatusCode == 404 ? null : answer.RequireOk().ReadJson(Json.Peering)).With(options);
    }

    public static ConsulRequest<List<Peering>> List(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/peerings", Json.ListPeering).With(options);
    }

    public static ConsulRequest<Nothing> Delete(string name, QueryOptions? options = null)
    {
        return new ConsulRequest<Nothing>("DELETE", "/v1/peering/" + name, ApiRequest.ReadNothing).With(options);
    }

    /// <summary>The config entry. Null when there is none.</summary>
    public static ConsulRequest<ExportedServices?> Exports(QueryOptions? options = null)
    {
        return new ConsulRequest<ExportedServices?>(
            "GET",
            $"{ConfigPath}/{ExportedServices.EntryKind}/{ExportedServices.EntryName}",
            answer => answer.StatusCode == 404 ? null : answer.RequireOk().ReadJson(Json.ExportedServices)).With(options);
    }

    /// <summary>Replaces the config entry; false when it is no longer at <paramref name="checkIndex"/>.</summary>
    /// <param name="exports">The whole.</param>
    /// <param name="checkIndex">0 when there was none.</param>
    /// <param name="options">Null for the defaults.</param>
    public static ConsulRequest<bool> SetExports(ExportedServices exports, ulong checkIndex, QueryOptions? options = null)
    {
        return ApiRequest.Put(ConfigPath, exports, Json.ExportedServices, Json.Boolean)
            .With("cas", checkIndex.ToString(CultureInfo.InvariantCulture)).With(options);
    }

    /// <summary>The exported services that are registered, each with its consumers.</summary>
    public static ConsulRequest<List<ResolvedExport>> ResolvedExports(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/exported-services", Json.ListResolvedExport).With(options);
    }

    /// <summary>What all peers together export to this cluster.</summary>
    public static ConsulRequest<List<ImportedService>> Imports(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/imported-services", Json.ListImportedService).With(options);
    }

    /// <summary>From a server to the cluster that made a token: makes the peering active.</summary>
    /// <param name="secret">Of the token.</param>
    /// <param name="invitation">How that cluster reaches the asking one. Its ID is that of the token.</param>
    /// <returns>The secret for further calls, in an invitation that has no more.</returns>
    public static ConsulRequest<PeeringInvitation> Introduce(string secret, PeeringInvitation invitation)
    {
        return new ConsulRequest<PeeringInvitation>("POST", BetweenPeers + "introduce", answer => answer.RequireOk().ReadJson(Json.PeeringInvitation))
        {
            Body = ApiRequest.ToJson(invitation, Json.PeeringInvitation),
            Token = secret,
        };
    }

    /// <summary>From a server to a peer: this cluster has ended the peering.</summary>
    public static ConsulRequest<Nothing> End(string secret)
    {
        return new ConsulRequest<Nothing>("POST", BetweenPeers + "end", ApiRequest.ReadNothing) { Token = secret };
    }

    /// <summary>From a server to a peer: the trust domain and roots of its mesh. The response has the peer's.</summary>
    /// <param name="secret">The peer's.</param>
    /// <param name="bundle">JSON.</param>
    public static ConsulRequest<byte[]> ExchangeTrust(string secret, ReadOnlyMemory<byte> bundle) =>
        new("POST", BetweenPeers + "trust", static answer => answer.RequireOk().Body) { Body = bundle, Token = secret };

    /// <summary>From a server to a peer: a read of its catalog, for what it exports to this cluster.</summary>
    /// <param name="path">Of the API, without <c>/v1/</c>.</param>
    /// <param name="parameters">Of the read.</param>
    /// <param name="secret">The peer's.</param>
    public static ConsulRequest<PeerAnswer> Read(string path, IEnumerable<KeyValuePair<string, string>> parameters, string secret)
    {
        var request = new ConsulRequest<PeerAnswer>("GET", $"{BetweenPeers}read/{path}", static answer => new PeerAnswer(answer.StatusCode, answer.Body)) { Token = secret };
        foreach ((string name, string value) in parameters)
        {
            request.Query.Add(name, value);
        }

        return request;
    }
}

/// <summary>What a peer says to a read, whether or not it is what was asked for.</summary>
public readonly record struct PeerAnswer(int Status, ReadOnlyMemory<byte> Body);
