using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;
using ApiRequest = K8sConsul.Api.ApiRequest;

namespace K8sConsul.Server.Peering;

/// <summary><c>/v1/peering…</c>: makes, shows and ends peerings. All of it is the leader's.</summary>
/// <param name="invite">How other clusters reach this one; null where they do not.</param>
internal sealed partial class PeeringEndpoints(
    StateStore store,
    ICommandLog log,
    FormatGate formats,
    PeerLinks links,
    PeerMonitor monitor,
    PeerExchange exchange,
    PeerGrants grants,
    Func<PeeringInvitation?> invite,
    TimeProvider time,
    ILogger<PeeringEndpoints> logger)
{
    /// <summary>Each is asked when all are listed.</summary>
    private const int PeeringsMax = 256;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(3);

    private const string CannotBeReached =
        "other clusters cannot reach the HTTP API of this one: set client_addr or addresses.https, or name addresses with ServerExternalAddresses (-server-external-addresses)";

    internal async ValueTask<ApiResponse> TokenAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PeeringTokenRequest wanted = PeeringBody.Read(request, ConsulJsonContext.Default.PeeringTokenRequest);
        if (string.IsNullOrEmpty(wanted.PeerName))
        {
            throw ApiRefusedException.BadRequest("PeerName is required in the payload when generating a new peering token.");
        }

        PeeringBody.RequireName(wanted.PeerName);
        PeeringInvitation? own = invite();
        PeeringInvitation invitation = wanted.ServerExternalAddresses is { Count: > 0 } external
            ? WithAddresses(own ?? new PeeringInvitation(), external)
            : own ?? throw ApiRefusedException.Failed(CannotBeReached);
        PeeringRecord? present = store.Current.Peering(wanted.PeerName).Peering;
        PeeringRecord peering = (present is null or { State: PeeringState.Terminated } ? Begin(wanted.PeerName) : present) with
        {
            Meta = wanted.Meta is null ? present?.Meta : PeeringBody.MetaOf(wanted.Meta),
            SecretOfToken = Uuid.Create(),
        };
        await StoreAsync(peering, present).ConfigureAwait(false);
        invitation.PeerID = peering.Id;
        invitation.EstablishmentSecret = peering.SecretOfToken;
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("PeeringToken"u8);
            json.String(PeeringBody.ToToken(invitation));
            json.EndObject();
        });
    }

    internal async ValueTask<ApiResponse> EstablishAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        PeeringEstablishRequest wanted = PeeringBody.Read(request, ConsulJsonContext.Default.PeeringEstablishRequest);
        if (string.IsNullOrEmpty(wanted.PeerName))
        {
            throw ApiRefusedException.BadRequest("PeerName is required in the payload when establishing a peering.");
        }

        if (string.IsNullOrEmpty(wanted.PeeringToken))
        {
            throw ApiRefusedException.BadRequest("PeeringToken is required in the payload when establishing a peering.");
        }

        PeeringBody.RequireName(wanted.PeerName);
        PeeringInvitation peer = PeeringBody.FromToken(wanted.PeeringToken);
        if (store.Current.Peerings().Peerings.Any(known => string.Equals(known.Id, peer.PeerID, StringComparison.Ordinal)))
        {
            throw ApiRefusedException.BadRequest("the peering token was made by this cluster: use it in the other one");
        }

        PeeringRecord? present = store.Current.Peering(wanted.PeerName).Peering;
        PeeringRecord peering = PeeringBody.Follow(Begin(wanted.PeerName), peer) with
        {
            Meta = wanted.Meta is null ? present?.Meta : PeeringBody.MetaOf(wanted.Meta),
            SecretOfPeer = Uuid.Create(),
        };
        await formats.RequireReadersAsync(FormatVersion.Peerings, cancellationToken).ConfigureAwait(false);
        PeeringInvitation own = invite() ?? new PeeringInvitation();
        if (wanted.ServerExternalAddresses is { Count: > 0 } external)
        {
            own = WithAddresses(own, external);
        }

        own.PeerID = peering.Id;
        own.EstablishmentSecret = peering.SecretOfPeer;
        try
        {
            // This call uses up the token, so its result is stored even if the client has gone.
            ConsulReply<PeeringInvitation> reply = await links.AskAsync(
                peering, PeeringApi.Introduce(peer.EstablishmentSecret, own), TimeSpan.Zero, CancellationToken.None).ConfigureAwait(false);
            peering = peering with { SecretForPeer = reply.Value.EstablishmentSecret };
        }
        catch (ConsulException failure)
        {
            throw ApiRefusedException.Failed($"the other cluster did not accept the peering: {(failure.Body.Length > 0 ? failure.Body : failure.Message)}");
        }

        await StoreAsync(peering, present).ConfigureAwait(false);
        return ApiResponse.Json(request, static json =>
        {
            json.BeginObject();
            json.EndObject();
        });
    }

    internal async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Argument.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Must specify a name to fetch.");
        }

        PeeringRecord peering = store.Current.Peering(request.Argument).Peering ?? throw new ApiRefusedException(404, $"Peering not found for \"{request.Argument}\"");
        Look look = await LookAsync(peering, cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, json => Write(json, look));
    }

    internal async ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Look[] looks = await LookAtAllAsync(cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, json => RecordJson.WriteList(json, looks, Write));
    }

    /// <summary><c>/v1/imported-services</c>: what the peers export to this cluster now.</summary>
    internal async ValueTask<ApiResponse> ImportedAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Look[] looks = await LookAtAllAsync(cancellationToken).ConfigureAwait(false);
        (string Service, string Peer)[] imported =
        [
            .. looks
                .SelectMany(static look => look.Imported.Select(service => (service, look.Peering.Name)))
                .OrderBy(static row => row.service, StringComparer.Ordinal)
                .ThenBy(static row => row.Name, StringComparer.Ordinal),
        ];
        return ApiResponse.Json(request, json => RecordJson.WriteList(json, imported, static (json, row) =>
        {
            json.BeginObject();
            json.Name("Service"u8);
            json.String(row.Service);
            json.Name("SourcePeer"u8);
            json.String(row.Peer);
            json.EndObject();
        }));
    }

    internal async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (store.Current.Peering(request.Argument).Peering is not { } peering)
        {
            return ApiResponse.Empty().WithWarnings(ResponseWarnings.NothingDeleted("peering", request.Argument));
        }

        if (PeerMonitor.CanBeQueried(peering))
        {
            await AnnounceEndAsync(peering, cancellationToken).ConfigureAwait(false);
        }

        await log.ApplyAsync(new PeeringCommand(IsDeletion: true, peering, ExpectedIndex: 0)).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    private static PeeringRecord Begin(string name) => new() { Name = name, Id = Uuid.Create() };

    private static PeeringInvitation WithAddresses(PeeringInvitation invitation, List<string> external)
    {
        string scheme = invitation.ServerAddresses is [var own, ..] ? new Uri(own).Scheme : Uri.UriSchemeHttp;
        invitation.ServerAddresses = external.ConvertAll(address => address?.Contains("://", StringComparison.Ordinal) == false ? $"{scheme}://{address}" : address!);
        return PeeringBody.FindError(invitation) is { } mistake ? throw ApiRefusedException.BadRequest("ServerExternalAddresses: " + mistake) : invitation;
    }

    private async ValueTask StoreAsync(PeeringRecord peering, PeeringRecord? present)
    {
        if (present is null && store.Current.Peerings().Peerings.Count() >= PeeringsMax)
        {
            throw ApiRefusedException.Failed($"a cluster has at most {PeeringsMax} peerings");
        }

        ApplyOutcome outcome = await log.ApplyAsync(new PeeringCommand(IsDeletion: false, peering, present?.ModifyIndex ?? 0)).ConfigureAwait(false);
        if (!outcome.Result.Succeeded)
        {
            throw ApiRefusedException.Failed("the peering was changed at the same time; try again");
        }
    }

    private Task<Look[]> LookAtAllAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(store.Current.Peerings().Peerings.Select(peering => LookAsync(peering, cancellationToken)));

    /// <summary>Whether a peer can be asked is known when it was.</summary>
    private async Task<Look> LookAsync(PeeringRecord peering, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> exported = grants.ServicesFor(peering.Name, store.Current);
        if (!PeerMonitor.CanBeQueried(peering))
        {
            return new Look(peering, peering.State, [], exported);
        }

        return await monitor.QueryAsync(peering, cancellationToken).ConfigureAwait(false) is { } imported
            ? new Look(peering, peering.State, imported, exported)
            : new Look(peering, "FAILING", [], exported);
    }

    /// <summary>The peering is deleted even if the peer does not respond.</summary>
    private async Task AnnounceEndAsync(PeeringRecord peering, CancellationToken cancellationToken)
    {
        try
        {
            using var deadline = new Deadline(_timeout, time, cancellationToken);
            await links.AskAsync(peering, PeeringApi.End(peering.SecretForPeer), TimeSpan.Zero, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is ConsulException || (failure is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            LogNotTold(peering.Name, failure.Message);
        }
    }

    private void Write(GoJsonWriter json, Look look)
    {
        PeeringRecord peering = look.Peering;
        json.BeginObject();
        json.Name("ID"u8);
        json.String(peering.Id);
        json.Name("Name"u8);
        json.String(peering.Name);
        if (peering.Meta is { Count: > 0 } meta)
        {
            json.Name("Meta"u8);
            RecordJson.WriteMap(json, meta);
        }

        json.Name("State"u8);
        json.String(look.State);
        json.Name("PeerID"u8);
        json.String(peering.PeerId);
        json.Name("PeerCAPems"u8);
        RecordJson.WriteTexts(json, peering.PeerAuthorities.Length == 0 ? [] : [peering.PeerAuthorities]);
        json.Name("PeerServerName"u8);
        json.String(peering.PeerServerName);
        json.Name("PeerServerAddresses"u8);
        RecordJson.WriteTexts(json, peering.PeerAddresses);
        if (peering.PeerTrustDomain.Length > 0)
        {
            json.Name("PeerTrustDomain"u8);
            json.String(peering.PeerTrustDomain);
        }

        json.Name("StreamStatus"u8);
        WriteStreamStatus(json, look);
        json.Name("CreateIndex"u8);
        json.Number(peering.CreateIndex);
        json.Name("ModifyIndex"u8);
        json.Number(peering.ModifyIndex);
        json.Name("Remote"u8);
        json.BeginObject();
        json.Name("Partition"u8);
        json.String(string.Empty);
        json.Name("Datacenter"u8);
        json.String(peering.PeerDatacenter);
        json.EndObject();
        json.EndObject();
    }

    private void WriteStreamStatus(GoJsonWriter json, Look look)
    {
        string peer = look.Peering.Name;
        json.BeginObject();
        json.Name("ImportedServices"u8);
        RecordJson.WriteTexts(json, look.Imported);
        json.Name("ExportedServices"u8);
        RecordJson.WriteTexts(json, look.Exported);
        json.Name("LastHeartbeat"u8);
        WriteTime(json, links.LastAnswerOf(peer));
        json.Name("LastReceive"u8);
        WriteTime(json, links.LastAnswerOf(peer));
        json.Name("LastSend"u8);
        WriteTime(json, exchange.LastAnswerTo(peer));
        json.EndObject();
    }

    private static void WriteTime(GoJsonWriter json, DateTimeOffset? time)
    {
        if (time is { } known)
        {
            json.String(RecordJson.Time(known));
        }
        else
        {
            json.Null();
        }
    }

    [LoggerMessage(1161, LogLevel.Warning, "could not tell a peer that its peering was deleted: peer={Peer} error={Error}")]
    private partial void LogNotTold(string peer, string error);

    /// <summary>A peering with what its peer says now.</summary>
    private sealed record Look(PeeringRecord Peering, string State, IReadOnlyList<string> Imported, IReadOnlyList<string> Exported);
}
