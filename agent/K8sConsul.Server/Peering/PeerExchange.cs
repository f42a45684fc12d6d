using K8sConsul.Api;
using K8sConsul.Api.Tokens;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using ApiRequest = K8sConsul.Api.ApiRequest;
using K8sConsul.Timing;

namespace K8sConsul.Server.Peering;

/// <summary>
/// <c>/v1/internal/peering/…</c>, which clusters ask each other. The secret of the peering stands where other calls have a token, and is looked up here:
/// it grants what is exported to the peer, whether or not access control is on.
/// </summary>
internal sealed class PeerExchange(
    StateStore store,
    ICommandLog log,
    PeerGrants grants,
    TrustKeeper trust,
    ExportedInstances instances,
    ApiRouter catalog,
    string datacenter,
    TimeProvider time)
{
    private readonly RecentMap<string, DateTimeOffset> _answered = new(PeerLinks.IdleTime, time, StringComparer.OrdinalIgnoreCase);

    private static ApiRefusedException NoSuchPeering => new(403, "there is no such peering any more");

    /// <summary>When this server last answered a read of a peer; null for never.</summary>
    public DateTimeOffset? LastAnswerTo(string peer) => _answered.TryGetValue(peer, out DateTimeOffset last) ? last : null;

    /// <summary>The cluster that was given a token uses it, and says how it can be reached itself.</summary>
    internal async ValueTask<ApiResponse> IntroduceAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PeeringRecord peering = Find(request, static peering => peering.SecretOfToken)
            ?? throw new ApiRefusedException(403, "the peering token is not valid any more: it was used, replaced or deleted");
        PeeringInvitation peer = PeeringBody.Read(request, ConsulJsonContext.Default.PeeringInvitation);
        if (PeeringBody.FindError(peer) is { } mistake)
        {
            throw ApiRefusedException.BadRequest(mistake);
        }

        PeeringRecord active = PeeringBody.Follow(peering, peer) with { SecretOfPeer = Uuid.Create(), SecretOfToken = string.Empty };
        ApplyOutcome outcome = await log.ApplyAsync(new PeeringCommand(IsDeletion: false, active, peering.ModifyIndex)).ConfigureAwait(false);
        if (!outcome.Result.Succeeded)
        {
            throw ApiRefusedException.Failed("the peering was changed at the same time");
        }

        return Invitation(new PeeringInvitation
        {
            PeerID = active.Id,
            EstablishmentSecret = active.SecretOfPeer,
            Remote = new PeeringRemote { Datacenter = datacenter },
        });
    }

    /// <summary>The peer has deleted its side.</summary>
    internal async ValueTask<ApiResponse> EndAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // The write is repeated if it loses against one that stores the peer's roots.
        ApplyOutcome outcome;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            PeeringRecord peering = FindActive(request);
            PeeringRecord ended = peering.WithoutTrust() with
            {
                State = PeeringState.Terminated,
                SecretOfPeer = string.Empty,
                SecretForPeer = string.Empty,
                PeerAddresses = [],
            };
            outcome = await log.ApplyAsync(new PeeringCommand(IsDeletion: false, ended, peering.ModifyIndex)).ConfigureAwait(false);
        }
        while (!outcome.Result.Succeeded);

        return ApiResponse.Empty();
    }

    /// <summary>The peer sends its <see cref="TrustBundle"/>, and gets ours.</summary>
    internal async ValueTask<ApiResponse> TrustAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PeeringRecord peering = FindActive(request);
        try
        {
            TrustBundle sent = MeshJson.Parse<TrustBundle>(request.Body.Span);
            await trust.StoreAsync(log, peering, sent, cancellationToken).ConfigureAwait(false);
        }
        catch (MeshFormatException mistake)
        {
            throw ApiRefusedException.BadRequest("Body decoding failed: " + mistake.Message);
        }

        return ApiResponse.Bytes(200, ApiResponse.JsonType, MeshJson.Serialize(trust.Own(store.Current) with { PeerName = peering.Name }));
    }

    /// <summary>A read of the catalog, as the peer may see it.</summary>
    internal async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string peer = FindActive(request).Name;
        string path = "/v1/" + request.Argument;
        if (!PeerReads.IsRead(path) || catalog.Find(path, out string argument)?.Find("GET") is not { } operation)
        {
            throw new ApiRefusedException(404, "Peers can ask for services and their checks only");
        }

        ApiHandler handler = instances.HandlerOf(path) ?? operation.Handler;
        ApiResponse answer = await handler(
            new ApiRequest
            {
                Method = "GET",
                Path = path,
                Argument = argument,
                Query = request.Query,
                Pretty = request.Pretty,
                Source = request.Source,
                Headers = request.Headers,
                IsFromRemoteDatacenter = true,
                Authorizer = grants.Of(peer, store.Current, watches: null).Authorizer,
                Grants = (state, watches) => Secrets.Match(request.Token, state.Peering(peer, watches).Peering?.SecretOfPeer ?? string.Empty)
                    ? grants.Of(peer, state, watches)
                    : throw NoSuchPeering,
            },
            cancellationToken).ConfigureAwait(false);
        _answered.Set(peer, time.GetUtcNow());
        return answer;
    }

    /// <exception cref="ApiRefusedException">403: there is none, or it has ended.</exception>
    private PeeringRecord FindActive(ApiRequest request) =>
        Find(request, static peering => peering.SecretOfPeer) ?? throw NoSuchPeering;

    private PeeringRecord? Find(ApiRequest request, Func<PeeringRecord, string> secretOf) =>
        store.Current.Peerings().Peerings.FirstOrDefault(peering => Secrets.Match(request.Token, secretOf(peering)));

    private static ApiResponse Invitation(PeeringInvitation invitation) => ApiResponse.Bytes(
        200, ApiResponse.JsonType, System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(invitation, ConsulJsonContext.Default.PeeringInvitation));
}
