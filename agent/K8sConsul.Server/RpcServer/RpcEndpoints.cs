using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Identity;
using K8sConsul.Mesh;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Joining;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Replicas;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Telemetry;
using K8sConsul.State.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.RpcServer;

/// <summary>The receiving side of a server's RPC port.</summary>
public sealed partial class RpcEndpoints(
    RaftHost raft,
    RaftAdmission admission,
    ServerReporter reporter,
    IClusterApi api,
    MemoryBudget budget,
    ILogger<RpcEndpoints> logger,
    RpcMetrics metrics)
    : Internal.InternalBase
{
    private readonly RpcResponses _responses = new(budget);

    /// <summary>This server also reports its clock to its leader.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Without one, the port lacks <see cref="HashState"/>, as those of releases before 2.2 do.</summary>
    internal ReplicaHasher? Hasher { get; init; }

    /// <summary>Without one, the port lacks <see cref="DeliverVerdict"/>, as those of releases before 2.3 do.</summary>
    internal QuarantineKeeper? Keeper { get; init; }

    /// <summary>Without them, the response to <see cref="Stats"/> has no ledger, as in releases before 2.3.</summary>
    internal KnownFormats? Formats { get; init; }

    /// <summary>This server's <c>max_format_version</c>, if it has one.</summary>
    public FormatVersion? FormatVersionMax { get; init; }

    /// <summary>Gives the <c>CreateIndex</c> of the deleted initial management token that has a digest, or else 0.</summary>
    public Func<string, ulong> FindDeletedManagementToken { get; init; } = static _ => 0;

    /// <summary>Completes the response to <see cref="Peers"/> of a server without a configuration. Releases before 2.3 add nothing.</summary>
    public Action<PeersReply>? AddFoundingReport { get; init; }

    /// <summary>Null if this server has no audit log.</summary>
    public ICallAudit? Audit { get; init; }

    /// <summary>Whether the caller is a server. Only a server is believed when it says that it has audited a call.</summary>
    public Predicate<ConnectionInfo> IsFromServer { get; init; } = static _ => false;

    /// <summary>Only a server may pass an enrolment on, because it has applied the rate limits and checked a server token.</summary>
    public Predicate<ConnectionInfo> MayEnrol { get; init; } = static _ => false;

    public override async Task RaftBatches(IAsyncStreamReader<RaftBatch> requestStream, IServerStreamWriter<RaftAccepted> responseStream, ServerCallContext context)
    {
        ServerId peer = PeerOf(context);
        try
        {
            var accepted = new RaftAccepted { ReadsLeaderCommit = true };
            await responseStream.WriteAsync(accepted, context.CancellationToken).ConfigureAwait(false);
            await foreach (RaftBatch batch in requestStream.ReadAllAsync(context.CancellationToken).ConfigureAwait(false))
            {
                SenderHistory history = batch.History;
                foreach (ByteString message in batch.Messages)
                {
                    await DeliverAsync(peer, history, message.Memory, context.CancellationToken).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            raft.ConnectionLost(peer);
        }
    }

    public override async Task Raft(IAsyncStreamReader<byte[]> requestStream, IServerStreamWriter<byte[]> responseStream, ServerCallContext context)
    {
        ServerId peer = PeerOf(context);
        try
        {
            await foreach (byte[] message in requestStream.ReadAllAsync(context.CancellationToken).ConfigureAwait(false))
            {
                await DeliverAsync(peer, history: default, message, context.CancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            raft.ConnectionLost(peer);
        }
    }

    private static ServerId PeerOf(ServerCallContext context) => new(
        context.RequestHeaders.GetValue(InternalService.PeerIdKey)
        ?? throw new RpcException(new Status(StatusCode.InvalidArgument, "a raft stream must name its peer")));

    /// <summary>Passes a message to Raft. The stream is closed if the sender is not the peer that it named, or is a stranger.</summary>
    private async ValueTask DeliverAsync(ServerId peer, SenderHistory history, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        if (!RaftMessageCodec.TryDecode(bytes, out RaftMessage? message, out string? problem))
        {
            LogBadMessage(peer.ToString(), problem);
            throw new RpcException(new Status(StatusCode.InvalidArgument, problem));
        }

        if (message.From != peer)
        {
            throw new RpcException(new Status(StatusCode.PermissionDenied, $"peer {peer} sent a message of {message.From}"));
        }

        await admission.RequireAsync(message, history, cancellationToken).ConfigureAwait(false);
        raft.Deliver(message);
        await admission.RequireRecipientAsync(message, cancellationToken).ConfigureAwait(false);
    }

    public override async Task<ApiReply> Call(ApiCall request, ServerCallContext context)
    {
        metrics.Request.Increment();
        using Activity? span = Spans.RpcReceived("Internal/Call", context);
        using var memory = new RequestMemory(budget);
        using ApiResponse response = await InvokeAsync(request, body: null, memory, context).ConfigureAwait(false);
        CountIfFailed(response);
        return await _responses.WholeAsync(response, request.Method, context).ConfigureAwait(false);
    }

    public override async Task StreamedCall(ApiCall request, IServerStreamWriter<ApiReply> responseStream, ServerCallContext context)
    {
        metrics.Request.Increment();
        using Activity? span = Spans.RpcReceived("Internal/Call", context);
        using var memory = new RequestMemory(budget);
        using ApiResponse response = await InvokeAsync(request, body: null, memory, context).ConfigureAwait(false);
        CountIfFailed(response);
        await _responses.SendAsync(
            response,
            request,
            responseStream,
            static head => head,
            static bytes => new ApiReply { Body = bytes },
            context.CancellationToken).ConfigureAwait(false);
    }

    public override Task<ApiReplies> BatchedReads(ApiCalls request, ServerCallContext context)
    {
        if (Audit is { } audit)
        {
            return AuditBatchAsync(audit, request, context);
        }

        return ReadBatches.AnswerAsync(request, InvokeBatchedAsync, Time, context.CancellationToken);
    }

    /// <summary>A read that the batch leaves out is sent again on its own, and is logged only then.</summary>
    private async Task<ApiReplies> AuditBatchAsync(ICallAudit audit, ApiCalls batch, ServerCallContext context)
    {
        IPEndPoint sender = SenderOf(context);
        ApiReplies replies =
            await ReadBatches.AnswerAsync(batch, InvokeBatchedAsync, Time, context.CancellationToken).ConfigureAwait(false);
        foreach ((ApiCall call, ApiReply reply) in batch.Calls.Zip(replies.Replies))
        {
            if (reply.Status != ReadBatches.NotAnswered)
            {
                audit.Record(ApiWire.FromCall(call), sender, reply.Status);
            }
        }

        return replies;
    }

    public override async Task StreamedReads(
        IAsyncStreamReader<ApiCalls> requestStream, IServerStreamWriter<ApiReplies> responseStream, ServerCallContext context)
    {
        while (await requestStream.MoveNext(context.CancellationToken).ConfigureAwait(false))
        {
            ApiReplies replies = await BatchedReads(requestStream.Current, context).ConfigureAwait(false);
            await responseStream.WriteAsync(replies, context.CancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<ApiResponse> InvokeBatchedAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        metrics.Request.Increment();
        request.IsAudited = Audit is { } audit && audit.Takes(request);
        ApiResponse response = await api.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        CountIfFailed(response);
        return response;
    }

    public override async Task Transfer(IAsyncStreamReader<Piece> requestStream, IServerStreamWriter<Piece> responseStream, ServerCallContext context)
    {
        if (!await requestStream.MoveNext(context.CancellationToken).ConfigureAwait(false) || requestStream.Current.Call is not { } call)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "the call began without its head"));
        }

        metrics.Request.Increment();
        await using var body = new PieceStream(requestStream);
        using var memory = new RequestMemory(budget);
        using ApiResponse response = await InvokeAsync(call, body, memory, context).ConfigureAwait(false);
        CountIfFailed(response);
        await _responses.SendAsync(
            response,
            call,
            responseStream,
            static head => new Piece { Reply = head },
            static bytes => new Piece { Data = bytes },
            context.CancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<ApiResponse> InvokeAsync(ApiCall call, Stream? body, RequestMemory memory, ServerCallContext context)
    {
        ApiRequest request = ApiWire.FromCall(call, body);
        if (request.Path == JoinPaths.Enrol && !MayEnrol(context.GetHttpContext().Connection))
        {
            return ApiResponse.Text(403, "only servers may pass on a request to join");
        }

        request.Memory = memory;
        try
        {
            // It does not wait here, where its message holds memory of the writes. The sender waits, and sends it again.
            memory.AdmitHead(HeadSize.Of(request));
            if (memory.AdmitIfBlocking(request))
            {
                RpcBodyAdmission.Release(context.GetHttpContext());
            }
        }
        catch (ApiRefusedException refused)
        {
            ApiResponse refusal = refused.ToResponse();
            refusal.IsBusy = refused.Status == StatusCodes.Status429TooManyRequests;
            return refusal;
        }

        return memory.IsBlocking
            ? await InvokeBlockingAsync(request, call, memory, context).ConfigureAwait(false)
            : await InvokeAuditedAsync(request, call, context, context.CancellationToken).ConfigureAwait(false);
    }

    private ValueTask<ApiResponse> InvokeBlockingAsync(ApiRequest request, ApiCall call, RequestMemory memory, ServerCallContext context) =>
        memory.RunBlockingAsync(request, stop => InvokeAuditedAsync(request, call, context, stop), context.CancellationToken);

    /// <summary>In each datacenter, the first server on a request's way whose audit log takes the request writes it.</summary>
    private ValueTask<ApiResponse> InvokeAuditedAsync(
        ApiRequest request, ApiCall call, ServerCallContext context, CancellationToken cancellationToken)
    {
        if (Audit is not { } audit || !audit.Takes(request))
        {
            return api.InvokeAsync(request, cancellationToken);
        }

        request.IsAudited = true;
        return call.Audited && IsFromServer(context.GetHttpContext().Connection)
            ? api.InvokeAsync(request, cancellationToken)
            : audit.InvokeAsync(api, request, SenderOf(context), cancellationToken);
    }

    private static IPEndPoint SenderOf(ServerCallContext context)
    {
        ConnectionInfo connection = context.GetHttpContext().Connection;
        IPAddress address = connection.RemoteIpAddress ?? IPAddress.None;
        return new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, connection.RemotePort);
    }

    private void CountIfFailed(ApiResponse response)
    {
        if (response.Status >= 500)
        {
            metrics.RequestError.Increment();
        }
    }

    public override async Task<PeersReply> Peers(PeersRequest request, ServerCallContext context)
    {
        metrics.Request.Increment();

        // Raft's loop responds only once the log is loaded. The view is empty until then, and callers would take the log for empty.
        RaftStats stats = await OrUnavailableAsync(raft.CallAsync(static node => node.Stats())).ConfigureAwait(false);
        PeersReply reply = PeerReports.ToReply(PeerReport.Of(stats.Configuration, stats.LastEntry));
        if (stats.Configuration.IsEmpty)
        {
            AddFoundingReport?.Invoke(reply);
        }

        return reply;
    }

    public override async Task<StatsReply> Stats(StatsRequest request, ServerCallContext context)
    {
        metrics.Request.Increment();
        StatsReply reply = StatsFetcher.ToWire(await RaftStatsAsync().ConfigureAwait(false));
        reply.Commands.AddRange(Enum.GetValues<CommandType>().Select(static type => (uint)type));
        reply.FormatVersion = (int)FormatVersions.Current;
        reply.FormatVersionMax = (int?)FormatVersionMax ?? 0;
        reply.DeletedManagementToken = FindDeletedManagementToken(request.ManagementTokenDigest);
        reply.UnixMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
        reply.ServerId = raft.History.Self.ToString();
        reply.Quarantine = raft.Quarantine.Mark is { } mark ? new ReportedQuarantine { Index = mark.Index, Tables = mark.Tables } : null;
        reply.Formats.AddRange(Formats?.Ledger.Entries.Select(FormatExchange.ToWire) ?? []);
        return reply;
    }

    public override async Task<ReportReply> Report(ReportRequest request, ServerCallContext context)
    {
        metrics.Request.Increment();
        return (await OrUnavailableAsync(reporter.ReportAsync()).ConfigureAwait(false)).ToWire();
    }

    public override async Task HashState(HashRequest request, IServerStreamWriter<HashReply> responseStream, ServerCallContext context)
    {
        metrics.Request.Increment();
        ReplicaHasher hasher = Hasher ?? throw new RpcException(new Status(StatusCode.Unimplemented, string.Empty));
        CancellationToken cancellationToken = context.CancellationToken;
        ReplicaHash hash = await hasher
            .HashAsync(request, () => responseStream.WriteAsync(new HashReply(), cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        await responseStream.WriteAsync(hash.ToWire(), cancellationToken).ConfigureAwait(false);
    }

    public override async Task<VerdictReply> DeliverVerdict(VerdictRequest request, ServerCallContext context)
    {
        metrics.Request.Increment();
        QuarantineKeeper keeper = Keeper ?? throw new RpcException(new Status(StatusCode.Unimplemented, string.Empty));
        await keeper.ReceiveAsync(ReplicaJudgement.FromWire(request), context.CancellationToken).ConfigureAwait(false);
        return new VerdictReply();
    }

    private Task<ServerStats> RaftStatsAsync() => OrUnavailableAsync(raft.StatsAsync());

    private static async Task<T> OrUnavailableAsync<T>(Task<T> answer)
    {
        try
        {
            return await answer.ConfigureAwait(false);
        }
        catch (ConsensusException failure)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, failure.Message));
        }
    }

    [LoggerMessage(1111, LogLevel.Warning, "cannot read a raft message, closing the stream: peer={Peer} error={Error}")]
    private partial void LogBadMessage(string peer, string error);
}
