using Grpc.Core;
using K8sConsul.Clustering.Serving;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;
using K8sConsul.Timing;

namespace K8sConsul.Server.Subscriptions;

/// <summary>Runs a <see cref="SubscriptionSession"/> for each gRPC stream.</summary>
/// <param name="catchUp">Waits until this server has applied what its leader has committed; false without a leader.</param>
public sealed class SubscriptionService(SubscriptionHub hub, Func<CancellationToken, ValueTask<bool>> catchUp, TimeProvider time)
    : Subscriber.SubscriberBase
{
    /// <summary>
    /// Over all streams. With many agents each stream pauses between polls and sends several changes together, so that a rollout leaves
    /// CPU time for Raft.
    /// </summary>
    private const int PollsPerSecondMax = 5000;

    /// <summary>Well below the second within which an ACL change has to arrive.</summary>
    private const int PauseMsMax = 250;

    private int _streams;

    /// <summary>Null for a server whose state is always the data.</summary>
    public DataLocation? Location { get; init; }

    public override async Task Subscribe(
        IAsyncStreamReader<SubscribeRequest> requestStream,
        IServerStreamWriter<SubscribeResponse> responseStream,
        ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        Task<bool> received = requestStream.MoveNext(ended.Token);
        if (!await received.ConfigureAwait(false))
        {
            return;
        }

        RefuseIfBehind();

        // A server that has caught up is right even if its index is still lower: the cluster was then rebuilt or recovered.
        ulong agentIndex = requestStream.Current.MinAppliedIndex;
        bool mayTakeOver = hub.Freshness.HasBeenCurrent && hub.HasReached(agentIndex);
        if (!mayTakeOver && !await catchUp(ended.Token).ConfigureAwait(false))
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "No cluster leader"));
        }

        using SubscriptionSession session = hub.OpenSession();
        await using var sender = new SubscriptionSender(hub, responseStream, agentIndex, time, context.CancellationToken);
        Func<IEnumerable<SubscribeResponse>> poll = session.Poll;
        Interlocked.Increment(ref _streams);
        try
        {
            while (true)
            {
                if (received.IsCompleted)
                {
                    if (!await received.ConfigureAwait(false))
                    {
                        return;
                    }

                    session.Handle(requestStream.Current);
                    received = requestStream.MoveNext(ended.Token);
                }

                RefuseIfBehind();
                RefuseIfRelaying();
                Task changed = session.Changed;
                await sender.SendAsync(poll).ConfigureAwait(false);

                var pause = TimeSpan.FromMilliseconds(Math.Min(Volatile.Read(ref _streams) * 1000 / PollsPerSecondMax, PauseMsMax));
                await FirstTask.WaitAsync([received], pause, time, ended.Token).ConfigureAwait(false);
                await FirstTask.WaitAsync([received, changed], CancellationToken.None).ConfigureAwait(false);
                ended.Token.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _streams);

            // No read may outlive the call.
            await ended.CancelAsync().ConfigureAwait(false);
            await ((Task)received).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>At this status, agents drop their views and forward each read. On the way back, they get it within a heartbeat.</summary>
    private void RefuseIfRelaying()
    {
        if (Location is { Stage.Mode: not MigrationMode.Own })
        {
            throw new RpcException(new Status(StatusCode.Unimplemented, "the servers relay to HashiCorp's Consul"));
        }
    }

    /// <summary>Ending the stream makes agents of every release move to another server.</summary>
    private void RefuseIfBehind()
    {
        if (hub.Freshness is { MayBeWatched: false } freshness)
        {
            string reason = freshness.Fault == StateFault.Quarantined ? "the server is quarantined" : "the server is behind its leader";
            throw new RpcException(new Status(StatusCode.Unavailable, reason));
        }
    }
}
