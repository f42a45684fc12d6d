using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Server.RpcServer;

/// <summary>Admits a forwarded API request by its length, before gRPC reads the message into memory.</summary>
/// <remarks>
/// A request that does not fit is refused at once. If it waited, its unread bytes would fill the HTTP/2 window of the connection, which
/// also carries Raft's messages. <see cref="ApiForwarder"/> waits and sends it again.
/// </remarks>
internal sealed class RpcBodyAdmission(MemoryBudget budget)
{
    /// <summary>A gRPC message begins with a flag for compression and its length, in four bytes.</summary>
    private const int PrefixBytes = 5;

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Path.Value.AsSpan().EndsWith("Call", StringComparison.OrdinalIgnoreCase) ? AdmitAsync(context, next) : next(context);

    private static long LengthOf(ReadOnlySequence<byte> message)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        message.Slice(0, Math.Min(message.Length, PrefixBytes)).CopyTo(prefix);
        return BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }

    /// <summary>Responds as the method would, so that agents of every release pass the status and the reason on.</summary>
    private static async Task RefuseAsync(HttpContext context, ApiRefusedException refused)
    {
        await context.Request.BodyReader.CopyToAsync(Stream.Null, context.RequestAborted).ConfigureAwait(false);
        using ApiResponse response = refused.ToResponse();
        ApiReply reply = ApiWire.ToReply(response);
        reply.IsBusy = refused.Status == StatusCodes.Status429TooManyRequests;
        byte[] message = [.. new byte[PrefixBytes], .. reply.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - PrefixBytes);
        context.Response.ContentType = "application/grpc";
        await context.Response.BodyWriter.WriteAsync(message, context.RequestAborted).ConfigureAwait(false);
        context.Response.AppendTrailer("grpc-status", "0");
    }

    private async Task AdmitAsync(HttpContext context, RequestDelegate next)
    {
        MemoryLease? lease = null;
        try
        {
            PipeReader input = context.Request.BodyReader;
            ReadResult first = await input.ReadAtLeastAsync(PrefixBytes, context.RequestAborted).ConfigureAwait(false);
            long length = LengthOf(first.Buffer);
            input.AdvanceTo(first.Buffer.Start);
            try
            {
                // gRPC itself refuses a message above its limit, without reading it.
                if (length is > MemoryBudget.SmallBytesMax and <= InternalService.MessageBytesMax)
                {
                    budget.Data.Refresh();
                    lease = budget.Writes.Acquire(length * MemoryBudget.BytesPerBodyByte);
                }
            }
            catch (ApiRefusedException refused)
            {
                await RefuseAsync(context, refused).ConfigureAwait(false);
                return;
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The caller has gone, or the server is stopping.
            context.Abort();
            return;
        }

        using (lease)
        {
            await next(context).ConfigureAwait(false);
        }
    }
}
