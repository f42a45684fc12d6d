using Grpc.Core;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Benchmarks.Scenarios.Cost;

/// <summary>Stands for a client agent: one subscription stream, whose responses are read and dropped.</summary>
internal sealed class ViewHolder : IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    private readonly RpcPool _connection = new(TimeProvider.System);
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _reading;

    /// <summary>Returns when every view has its snapshot.</summary>
    public ViewHolder(AgentProcess server, IEnumerable<(Topic Topic, string Subject)> views)
    {
        var request = new SubscribeRequest();
        request.Add.AddRange(views.Select(static (view, id) =>
            new Subscription { Id = (ulong)id, Topic = view.Topic.Name, Subject = view.Subject }));
        _reading = ReadAsync(server, request);
        Task.WaitAny([_synced.Task, _reading], TimeLimit);
        if (!_synced.Task.IsCompleted)
        {
            string reason = _reading.Exception?.InnerException?.Message ?? "the snapshots did not arrive";
            Dispose();
            throw new BenchmarkException("a subscription failed: " + reason);
        }
    }

    /// <summary>A figure is worthless if the server had ended the stream.</summary>
    public void RequireOpen()
    {
        if (_reading.IsCompleted)
        {
            throw new BenchmarkException("a subscription ended early: " + _reading.Exception?.InnerException?.Message);
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _connection.Dispose();
        _stop.Dispose();
    }

    private async Task ReadAsync(AgentProcess server, SubscribeRequest request)
    {
        using AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> call =
            new Subscriber.SubscriberClient(_connection.Channel(server.ServerAddress)).Subscribe(cancellationToken: _stop.Token);
        await call.RequestStream.WriteAsync(request, _stop.Token);
        var complete = new HashSet<ulong>();
        await foreach (SubscribeResponse response in call.ResponseStream.ReadAllAsync(_stop.Token))
        {
            complete.UnionWith(response.Updates.Where(static update => update.Commit is not null).Select(static update => update.Id));
            if (complete.Count == request.Add.Count)
            {
                _synced.TrySetResult();
            }
        }
    }
}
