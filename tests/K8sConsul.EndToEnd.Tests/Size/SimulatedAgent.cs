using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using K8sConsul.Api;
using K8sConsul.Grpc;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>
/// What a server sees of a client agent on Kubernetes: a connection with forwarded calls, and a stream with the subscriptions of its
/// sidecars and of its DNS reserve. It counts records and keeps none, because thousands of real view stores would not fit.
/// </summary>
/// <remarks>It does not gossip. Unlike a real agent, it never gives up a silent stream, so a slow machine changes no count.</remarks>
internal sealed class SimulatedAgent : IAsyncDisposable
{
    private static readonly string _reserveTopic = new DnsReserveTopic().Name;

    private readonly GrpcChannel _channel;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    // The lock guards all fields below.
    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Subscription> _subscriptions = [];
    private readonly HashSet<ulong> _waiting = [];

    /// <summary>The members of the update whose parts are arriving.</summary>
    private readonly List<ulong> _joining = [];
    private readonly Dictionary<ulong, string> _topicOfCopy = [];
    private Channel<SubscribeRequest> _requests = Channel.CreateUnbounded<SubscribeRequest>();
    private ulong _lastId;
    private ulong _appliedIndex;

    public SimulatedAgent(string node, int serverPort)
    {
        Source = new ApiSource(node, "dc1", "127.0.0.1");
        _channel = new GrpcConnection { KeepAlivePingDelay = Timeout.InfiniteTimeSpan }
            .Open("127.0.0.1", serverPort, TimeProvider.System);
        _running = RunAsync();
    }

    public ApiSource Source { get; }

    /// <summary>If it is set, it gets the hashes of the entries of each topic.</summary>
    public Dictionary<string, List<UInt128>>? Hashes { get; set; }

    /// <summary>By topic, what the agent says that it holds when it opens its next stream.</summary>
    public IReadOnlyDictionary<string, ByteString> HeldDigests { get; set; } = new Dictionary<string, ByteString>();

    /// <summary>Counts the streams that have delivered something.</summary>
    public int Streams { get; private set; }

    /// <summary>Without heartbeats.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>Of all topics but the DNS reserve, which has the instances of every service.</summary>
    public int MeshEntries { get; private set; }

    /// <summary>The key of the last entry of the mesh's directory that came after the snapshot.</summary>
    public string LastDirectoryChange { get; private set; } = "";

    /// <summary>The subscriptions that the server has ended.</summary>
    public int Closed { get; private set; }

    /// <summary>Those of <see cref="Closed"/> for which it named its memory as the cause.</summary>
    public int ClosedForMemory { get; private set; }

    public string LastError { get; private set; } = "";

    /// <summary>Whether every subscription has its content from the present stream, or was ended.</summary>
    public bool IsCurrent
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Count == 0;
            }
        }
    }

    public void SubscribeToReserve(string token) => Subscribe(_reserveTopic, subject: "", token);

    /// <summary>Subscribes to what the configuration of a transparent sidecar needs.</summary>
    public void AddSidecar(string service, string token)
    {
        var query = new ProxyQuery(service) { Mode = "transparent", DefaultPolicy = "allow", UsesDirectory = true };
        Subscribe(MeshTopics.ProxyInputs.Name, query.ToParameters().Encode(), token);
        Subscribe(MeshTopics.Directory.Name, query.Format.ToNumber(), token);
    }

    public void RemoveSidecar(string token)
    {
        lock (_lock)
        {
            ulong[] ids = [.. _subscriptions.Values.Where(one => one.Token == token).Select(static one => one.Id)];
            Array.ForEach(ids, id => Forget(id));
            _requests.Writer.TryWrite(new SubscribeRequest { Remove = { ids } });
        }
    }

    /// <summary>Is an <see cref="ApiHandler"/>.</summary>
    public async ValueTask<ApiResponse> ForwardAsync(ApiRequest request, CancellationToken cancellationToken) => ApiWire.FromReply(
        await new Internal.InternalClient(_channel)
            .CallAsync(ApiWire.ToCall(request, toLeader: false), cancellationToken: cancellationToken));

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        _channel.Dispose();
        _stop.Dispose();
    }

    private void Subscribe(string topic, string subject, string token)
    {
        lock (_lock)
        {
            var subscription = new Subscription { Id = ++_lastId, Topic = topic, Subject = subject, Token = token };
            _subscriptions.Add(subscription.Id, subscription);
            _waiting.Add(subscription.Id);
            _requests.Writer.TryWrite(new SubscribeRequest { Add = { subscription } });
        }
    }

    private bool Forget(ulong id)
    {
        _waiting.Remove(id);
        return _subscriptions.Remove(id);
    }

    private async Task RunAsync()
    {
        while (true)
        {
            try
            {
                await FollowAsync();
            }
            catch (RpcException failure)
            {
                LastError = failure.Status.Detail;
            }

            // As ViewStream pauses.
            await Task.Delay(Random.Shared.Next(250, 750), _stop.Token);
        }
    }

    private async Task FollowAsync()
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        using AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> call =
            new Subscriber.SubscriberClient(_channel).Subscribe(cancellationToken: ended.Token);
        Task sending = SendAsync(call.RequestStream, BeginStream(), ended.Token);
        try
        {
            for (bool isFirst = true; await call.ResponseStream.MoveNext(ended.Token); isFirst = false)
            {
                Apply(call.ResponseStream.Current);
                Streams += isFirst ? 1 : 0;
            }
        }
        finally
        {
            // A failed write has the same cause as the failed read.
            await ended.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private static async Task SendAsync(
        IClientStreamWriter<SubscribeRequest> stream, ChannelReader<SubscribeRequest> requests, CancellationToken cancellationToken)
    {
        await foreach (SubscribeRequest request in requests.ReadAllAsync(cancellationToken))
        {
            await stream.WriteAsync(request, cancellationToken);
        }
    }

    /// <returns>The requests of a new stream. The first has all subscriptions.</returns>
    private ChannelReader<SubscribeRequest> BeginStream()
    {
        lock (_lock)
        {
            var first = new SubscribeRequest { MinAppliedIndex = _appliedIndex, SharesCopies = true };
            var unoffered = new Dictionary<string, ByteString>(HeldDigests);
            foreach (Subscription subscription in _subscriptions.Values)
            {
                first.Add.Add(subscription.Clone());
                first.Add[^1].HeldDigests = unoffered.Remove(subscription.Topic, out ByteString? digests) ? digests : ByteString.Empty;
            }

            _waiting.UnionWith(_subscriptions.Keys);
            _joining.Clear();
            _topicOfCopy.Clear();
            _requests = Channel.CreateUnbounded<SubscribeRequest>();
            _requests.Writer.TryWrite(first);
            return _requests.Reader;
        }
    }

    private void Apply(SubscribeResponse response)
    {
        lock (_lock)
        {
            _appliedIndex = response.AppliedIndex;
            ReceivedBytes += response.Updates.Count > 0 ? response.CalculateSize() : 0;
            foreach (ulong id in response.Closed.Where(Forget))
            {
                Closed++;
                ClosedForMemory += response.OutOfMemory.Contains(id) ? 1 : 0;
            }

            foreach (Update update in response.Updates)
            {
                Apply(update);
            }
        }
    }

    private void Apply(Update update)
    {
        foreach (CopyMember member in update.Members.Where(member => _subscriptions.ContainsKey(member.Id)))
        {
            _joining.Add(member.Id);
            _topicOfCopy[update.Copy] = _subscriptions[member.Id].Topic;
        }

        string topic = _topicOfCopy.GetValueOrDefault(update.Copy, "");
        MeshEntries += topic == _reserveTopic ? 0 : update.Entries.Count;
        if (Hashes is { } hashes)
        {
            hashes.TryAdd(topic, []);
            hashes[topic].AddRange(update.Entries.Select(EntryHash.Of));
        }

        if (topic == MeshTopics.Directory.Name && _joining.Count == 0 && update.Entries is [.., var last])
        {
            LastDirectoryChange = last.Key.ToStringUtf8();
        }

        if (update.Commit is not null)
        {
            _waiting.ExceptWith(_joining);
            _joining.Clear();
        }
    }
}
