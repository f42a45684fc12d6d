using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Server.Reading;
using K8sConsul.State.Records;
using ApiRequest = K8sConsul.Api.ApiRequest;

namespace K8sConsul.Server.Peering;

/// <summary>Reads with <c>?peer=</c>: the other cluster answers, from what it exports to this one.</summary>
internal sealed class PeerReads(StateReader reader, PeerLinks links, ReadLimits limits)
{
    /// <summary>The reads that peers answer. Whoever asks for anything else is told so.</summary>
    private static readonly string[] _paths = ["/v1/catalog/service/", "/v1/health/service/", "/v1/health/checks/", ExportedInstances.Path];

    private const string AllServices = "/v1/catalog/services";

    private const string Prefix = "/v1/";

    /// <summary>Of this cluster alone, or of the client and its agent.</summary>
    private static bool IsForHere(string parameter) => parameter is "peer" or "near" or "token" or "pretty" or "cached";

    public static bool IsRead(string path) =>
        path is AllServices or MeshCatalogPaths.MeshGateways
        || Array.Exists(_paths, known => path.StartsWith(known, StringComparison.Ordinal));

    public async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = request.Query["peer"];
        if (!IsRead(request.Path))
        {
            throw ApiRefusedException.BadRequest("Peers can be asked for services and their checks only");
        }

        if (request.Query["dc"].Length > 0)
        {
            throw ApiRefusedException.BadRequest("Cannot specify ?dc with ?peer");
        }

        if (request.Path != AllServices)
        {
            request.Authorizer.Demand(AclAccess.Read, AclResource.Service, request.Argument);
        }

        if (reader.Current.Peering(name).Peering is not { } peer)
        {
            return await ReadUnknownAsync(name, request, cancellationToken).ConfigureAwait(false);
        }

        ReadOptions reading = ReadOptions.Parse(request);
        ConsulReply<PeerAnswer> reply = await AskAsync(peer, request, reading.MinIndex == 0 ? TimeSpan.Zero : limits.WaitOf(request), cancellationToken).ConfigureAwait(false);
        var meta = new ReadMeta(reply.Meta.LastIndex, reply.Meta.KnownLeader, reply.Meta.LastContact, Consistency: null);
        if (request.Path != AllServices || request.Authorizer.MayAll(AclAccess.Read, AclResource.Service))
        {
            return ApiResponse.Bytes(reply.Value.Status, ApiResponse.JsonType, reply.Value.Body.Span).WithMeta(meta);
        }

        try
        {
            return OnlySeen(request, Names(reply.Value.Body.Span)).WithMeta(meta with { IsFilteredByAcls = true });
        }
        catch (ConsulException failure)
        {
            throw ApiRefusedException.Failed(failure.Message);
        }
    }

    /// <summary>The names of the services that a peer exports to this cluster.</summary>
    /// <exception cref="ConsulException">It does not answer.</exception>
    /// <exception cref="ApiRefusedException">The peer has responded with an error.</exception>
    public async ValueTask<List<string>> ServicesOfAsync(PeeringRecord peer, CancellationToken cancellationToken)
    {
        ConsulReply<PeerAnswer> reply = await links.AskAsync(
            peer, PeeringApi.Read(AllServices[Prefix.Length..], [], peer.SecretForPeer), TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
        return reply.Value.Status == 200
            ? [.. Names(reply.Value.Body.Span).Keys.Order(StringComparer.Ordinal)]
            : throw new ApiRefusedException(reply.Value.Status, TextOf(reply.Value));
    }

    /// <summary>An unknown peer has no services. A blocking query waits for the peering.</summary>
    private async ValueTask<ApiResponse> ReadUnknownAsync(string name, ApiRequest request, CancellationToken cancellationToken)
    {
        // Other indexes are the peer's and cannot be compared with ours. 1 is below them all, and whoever has another is told at once.
        bool knowsAbsence = ReadOptions.Parse(request).MinIndex <= 1;
        using ApiResponse waited = await reader.ReadAsync(
            request,
            (state, watches) => (state.Whole.Peering(name, watches).Peering is null && knowsAbsence ? 1 : ulong.MaxValue, name),
            static _ => ApiResponse.Empty(),
            tellConsistency: false,
            cancellationToken).ConfigureAwait(false);
        return ApiResponse.Bytes(200, ApiResponse.JsonType, request.Path == AllServices ? "{}"u8 : "[]"u8)
            .WithMeta(waited.Meta!.Value with { Index = 1 });
    }

    private async ValueTask<ConsulReply<PeerAnswer>> AskAsync(PeeringRecord peer, ApiRequest request, TimeSpan wait, CancellationToken cancellationToken)
    {
        string problem;
        try
        {
            ConsulReply<PeerAnswer> reply = await links.AskAsync(
                peer,
                PeeringApi.Read(request.Path[Prefix.Length..], ParametersOf(request), peer.SecretForPeer),
                wait,
                cancellationToken).ConfigureAwait(false);
            if (reply.Value.Status == 200)
            {
                return reply;
            }

            problem = TextOf(reply.Value);
            if (reply.Value.Status == 400)
            {
                throw ApiRefusedException.BadRequest(problem);
            }
        }
        catch (ConsulException failure)
        {
            problem = failure.Message;
        }

        throw ApiRefusedException.Failed($"The peer {GoText.Quote(peer.Name)} cannot be asked: {problem}");
    }

    private static IEnumerable<KeyValuePair<string, string>> ParametersOf(ApiRequest request)
    {
        IEnumerable<KeyValuePair<string, string>> parameters =
            request.QueryToForward().Parameters.Where(static parameter => !IsForHere(parameter.Key));
        return request.Pretty ? parameters.Append(new("pretty", string.Empty)) : parameters;
    }

    private static string TextOf(PeerAnswer answer) => System.Text.Encoding.UTF8.GetString(answer.Body.Span);

    private static ApiResponse OnlySeen(ApiRequest request, Dictionary<string, List<string>> services) => ApiResponse.Json(request, json =>
    {
        json.BeginObject();
        foreach ((string name, List<string> tags) in services)
        {
            if (request.Authorizer.May(AclAccess.Read, AclResource.Service, name))
            {
                json.Name(name);
                RecordJson.WriteTexts(json, tags);
            }
        }

        json.EndObject();
    });

    private static Dictionary<string, List<string>> Names(ReadOnlySpan<byte> answer)
    {
        try
        {
            return JsonSerializer.Deserialize(answer, ConsulJsonContext.Default.DictionaryStringListString) ?? [];
        }
        catch (JsonException mistake)
        {
            throw new ConsulException("the peer's answer is no list of services: " + mistake.Message, mistake);
        }
    }
}
