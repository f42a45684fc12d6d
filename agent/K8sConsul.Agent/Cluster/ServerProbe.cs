using Grpc.Core;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Cluster;

/// <summary>Tests a server before an agent gives up a working one for it.</summary>
internal static class ServerProbe
{
    /// <summary>The server may have to catch up with its leader first.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>
    /// Opens a stream without subscriptions, and claims to have seen a higher index than any server has. A server of any release
    /// responds only after it has asked its leader for the commit index and applied it. An API read would not show as much, because a
    /// server that is behind passes it on to the leader.
    /// </summary>
    /// <returns>Null if the server has a leader and is not behind it; otherwise what went wrong.</returns>
    public static async Task<Status?> FindProblemAsync(
        Subscriber.SubscriberClient server, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout, time, cancellationToken);
        try
        {
            using AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> call = server.Subscribe(cancellationToken: deadline.Token);
            Task sending = call.RequestStream.WriteAsync(new SubscribeRequest { MinAppliedIndex = ulong.MaxValue }, deadline.Token);

            // A failed write has the same cause as the failed read, and only the read has the server's status.
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool hasResponded = await call.ResponseStream.MoveNext(deadline.Token).ConfigureAwait(false);
            return hasResponded && call.ResponseStream.Current.KnownLeader
                ? null
                : new Status(StatusCode.Unavailable, "the server has no leader");
        }
        catch (Exception failure)
        {
            // A call to a server that dies can fail with an exception of HTTP, not of gRPC.
            cancellationToken.ThrowIfCancellationRequested();
            return (failure as RpcException)?.Status ?? new Status(StatusCode.Unavailable, failure.Message, failure);
        }
    }
}
