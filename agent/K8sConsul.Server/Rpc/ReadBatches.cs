using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Server.Rpc;

/// <summary>
/// Reads of single keys travel in batches, because one gRPC call costs several times as much as such a read. This is what both ends agree
/// on, and the server's end. <see cref="ReadBatcher"/> is the other.
/// </summary>
/// <remarks>Each read is handled like any other request, with its own token and consistency mode.</remarks>
internal static class ReadBatches
{
    public const int CallsMax = 64;

    /// <summary>The status of a reply that tells the sender to repeat the call on its own.</summary>
    public const int NotAnswered = 0;

    /// <summary>Of all bodies together. A batch is small enough to stay outside of the memory budget.</summary>
    private const int BodyBytesMax = 64 * 1024;

    private const int CallBytesMax = 2 * 1024;

    /// <summary>A read that takes longer, for example during an election, is left out, so that it does not hold up the others.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the call reads one key in this datacenter, without blocking.</summary>
    public static bool Accepts(ApiCall call) =>
        call is { Method: "GET", ToLeader: false, Hops: 0 }
        && call.Path.StartsWith("/v1/kv/", StringComparison.Ordinal)
        && call.Query.All(parameter => parameter.Name is "stale" or "consistent" or "max_stale" or "raw" or "pretty" or "token"
            || (parameter.Name == "dc" && parameter.Value == call.SourceDatacenter))
        && call.CalculateSize() <= CallBytesMax;

    /// <param name="invoke">Handles one request.</param>
    public static async Task<ApiReplies> AnswerAsync(
        ApiCalls batch, ApiHandler invoke, TimeProvider time, CancellationToken cancellationToken)
    {
        if (batch.Calls.Count > CallsMax || !batch.Calls.All(Accepts))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"a batch takes at most {CallsMax} reads of single keys"));
        }

        using var deadline = new Deadline(WaitMax, time, cancellationToken);
        int bytesLeft = BodyBytesMax;
        var replies = new ApiReplies();
        replies.Replies.AddRange(await Task.WhenAll(batch.Calls.Select(ReadAsync)).ConfigureAwait(false));
        return replies;

        async Task<ApiReply> ReadAsync(ApiCall call)
        {
            try
            {
                // After one response has not fitted, the others are not encoded for nothing.
                if (Volatile.Read(ref bytesLeft) >= 0)
                {
                    using ApiResponse response = await invoke(ApiWire.FromCall(call), deadline.Token).ConfigureAwait(false);
                    int length = response.TryGetBody(BodyBytesMax, out ReadOnlyMemory<byte> body) ? body.Length : BodyBytesMax + 1;
                    if (Interlocked.Add(ref bytesLeft, -length) >= 0)
                    {
                        return ApiWire.ToReply(response, ByteString.CopyFrom(body.Span));
                    }
                }
            }
            catch (Exception) when (!cancellationToken.IsCancellationRequested)
            {
                // A read has no effect, so its sender repeats it. If it fails again, that call reports the error to its caller alone.
            }

            return new ApiReply { Status = NotAnswered };
        }
    }
}
