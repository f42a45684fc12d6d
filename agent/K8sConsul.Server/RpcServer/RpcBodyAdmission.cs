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
/// other requests share. <see cref="ApiForwarder"/> waits and sends it again.
/// </remarks>
internal sealed class RpcBodyAdmission(MemoryBudget budget)
{
    /// <summary>A gRPC message begins with a flag for compression and its length, in four bytes.</summary>
    private const int PrefixBytes = 5;

    /// <summary>The beginning of an <see cref="ApiCall"/> that has room for its method and for the path of every essential write.</summary>
    private const int HeadBytes = 128;

    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Path.Value.AsSpan().EndsWith("Call", StringComparison.OrdinalIgnoreCase) ? AdmitAsync(context, next) : next(context);

    /// <summary>Gives the memory of a blocking query's message back to the writes. Its <see cref="RequestMemory"/> counts it.</summary>
    public static void Release(HttpContext context) => context.Features.Get<MemoryLease>()?.Dispose();

    private static long LengthOf(ReadOnlySequence<byte> message)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        message.Slice(0, Math.Min(message.Length, PrefixBytes)).CopyTo(prefix);
        return BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }

    /// <summary>Finds the path of the API request without consuming anything. Protobuf writes the method first, and then the path.</summary>
    /// <returns>Empty if the message begins otherwise, or its path is long.</returns>
    private static async ValueTask<string> PeekPathAsync(PipeReader input, CancellationToken cancellationToken)
    {
        ReadOnlySequence<byte> arrived = (await input.ReadAtLeastAsync(HeadBytes, cancellationToken).ConfigureAwait(false)).Buffer;
        byte[] head = arrived.Slice(0, Math.Min(arrived.Length, HeadBytes)).Slice(Math.Min(arrived.Length, PrefixBytes)).ToArray();
        input.AdvanceTo(arrived.Start);
        using var fields = new CodedInputStream(head);
        try
        {
            if (WireFormat.GetTagFieldNumber(fields.ReadTag()) != ApiCall.MethodFieldNumber)
            {
                return string.Empty;
            }

            fields.SkipLastField();
            return WireFormat.GetTagFieldNumber(fields.ReadTag()) == ApiCall.PathFieldNumber ? fields.ReadString() : string.Empty;
        }
        catch (InvalidProtocolBufferException)
        {
            // The field goes on beyond the head. If the message is malformed, gRPC says so when it reads all of it.
            return string.Empty;
        }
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

    private MemoryLease Acquire(long bytes)
    {
        // One body at a time passes during the collection, because an agent of release 2.0 does not repeat a refused request.
        if (!budget.Data.CollectGarbageIfDueAsync().IsCompleted && budget.Writes.UsedBytes > 0)
        {
            budget.Writes.OnRefused?.Invoke();
            throw new ApiRefusedException(429, "Not enough memory: the garbage of other large request bodies is being collected; try again");
        }

        return budget.Writes.Acquire(bytes);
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
                    string path = await PeekPathAsync(input, context.RequestAborted).ConfigureAwait(false);
                    long needed = length * MemoryBudget.BytesPerBodyByte;
                    lease = budget.TryAdmitEssentialWrite(path, needed) ?? Acquire(needed);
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
            if (lease is not null)
            {
                context.Features.Set(lease);
            }

            await next(context).ConfigureAwait(false);
        }
    }
}
