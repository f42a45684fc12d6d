using Grpc.Core;
using K8sConsul.Grpc;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Replicas;

/// <summary>Collects the hashes of all servers' states at one position of the log.</summary>
/// <remarks>
/// The leader asks each server to wait for the next barrier, and then appends one. Every release reads a barrier, and writes go on.
/// </remarks>
/// <param name="addressOf">The RPC address of a server; null if it is not known.</param>
internal sealed partial class HashCollector(
    RaftHost raft,
    ServerId self,
    ReplicaHasher own,
    RpcPool pool,
    Func<ServerId, string?> addressOf,
    TimeProvider time,
    ILogger<HashCollector> logger)
{
    /// <summary>The barrier is not held back for longer by a server that does not respond.</summary>
    private static readonly TimeSpan _waitingTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _callTimeout = ReplicaHasher.BarrierTimeout + ReplicaHasher.HashTimeout + _waitingTimeout;

    /// <returns>The hashes of the servers that took part.</returns>
    /// <exception cref="ConsensusException">The barrier could not be appended.</exception>
    public async Task<IReadOnlyList<ReplicaHash>> CollectAsync(IReadOnlyCollection<ServerId> servers, CancellationToken cancellationToken)
    {
        using var round = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        ulong afterIndex = raft.AppliedIndex;
        Call[] calls = [.. servers.Select(server => Start(server, afterIndex, round.Token))];
        Task<ReplicaHash?[]> hashes = Task.WhenAll(calls.Select(static call => call.Hash));
        try
        {
            // These waits end with the round, because it ends all calls.
            Task responded = Task.WhenAll(
                calls.Select(static call => FirstTask.WaitAsync([call.Waiting, call.Hash], CancellationToken.None)));
            await responded.WaitAsync(_waitingTimeout, time, round.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (calls.Count(static call => call.Waiting.IsCompleted) < 2)
            {
                return [];
            }

            await raft.BarrierAsync().ConfigureAwait(false);
            return [.. (await hashes.ConfigureAwait(false)).OfType<ReplicaHash>()];
        }
        finally
        {
            await round.CancelAsync().ConfigureAwait(false);
            await hashes.ConfigureAwait(false);
        }
    }

    private Call Start(ServerId server, ulong afterIndex, CancellationToken cancellationToken)
    {
        var request = new HashRequest { ServerId = server.Value, Release = own.Release, AfterIndex = afterIndex };
        var waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return new Call(waiting.Task, AskAsync(server, request, waiting, cancellationToken));
    }

    /// <returns>Null if the server takes no part, or the round has ended.</returns>
    private async Task<ReplicaHash?> AskAsync(
        ServerId server, HashRequest request, TaskCompletionSource waiting, CancellationToken cancellationToken)
    {
        try
        {
            return server == self
                ? await own.HashAsync(request, OnWaitingAsync, cancellationToken).ConfigureAwait(false)
                : await AskFollowerAsync(server, request, waiting, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (cancellationToken.IsCancellationRequested && failure is OperationCanceledException or RpcException)
        {
            return null;
        }
        catch (RpcException failure)
        {
            string reason = addressOf(server) is { } address ? PeerFailure.Describe(failure, address) : failure.Status.Detail;
            LogNotCompared(server.ToString(), failure.StatusCode == StatusCode.Unimplemented ? "it runs an older release" : reason);
            return null;
        }

        Task OnWaitingAsync()
        {
            waiting.SetResult();
            return Task.CompletedTask;
        }
    }

    private async Task<ReplicaHash> AskFollowerAsync(
        ServerId server, HashRequest request, TaskCompletionSource waiting, CancellationToken cancellationToken)
    {
        string address = addressOf(server) ?? throw new RpcException(new Status(StatusCode.Unavailable, "its address is not known"));
        using var deadline = new GrpcDeadline(_callTimeout, time, cancellationToken);
        using AsyncServerStreamingCall<HashReply> call = pool.Client(address).HashState(request, cancellationToken: deadline.Token);
        try
        {
            await NextAsync().ConfigureAwait(false);
            waiting.SetResult();
            return ReplicaHash.FromWire(server, await NextAsync().ConfigureAwait(false));
        }
        catch (RpcException failure)
        {
            throw deadline.FailureOf(failure);
        }

        async Task<HashReply> NextAsync() => await call.ResponseStream.MoveNext(deadline.Token).ConfigureAwait(false)
            ? call.ResponseStream.Current
            : throw new RpcException(new Status(StatusCode.Internal, "it sent no hash"));
    }

    [LoggerMessage(1371, LogLevel.Information, "the state of a server was not compared: id={Id} reason=\"{Reason}\"")]
    private partial void LogNotCompared(string id, string reason);

    /// <param name="Waiting">Completes when the server waits for the barrier, and never if it takes no part.</param>
    private sealed record Call(Task Waiting, Task<ReplicaHash?> Hash);
}
