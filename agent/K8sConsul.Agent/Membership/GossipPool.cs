using System.Security.Cryptography;
using System.Threading.Channels;
using K8sConsul.Gossip;
using K8sConsul.Gossip.Wire;
using K8sConsul.Listening;
using K8sConsul.Loops;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Membership;

/// <summary>
/// One gossip pool (LAN or WAN): the sockets, timers and files around <see cref="GossipNode"/>, and what the rest of the agent
/// asks of it. Any thread may call any member.
/// </summary>
/// <remarks>
/// One owner loop holds the core. Packets, streams and commands reach it through one bounded channel; readers take the last
/// published view and never wait for it.
/// </remarks>
public sealed partial class GossipPool : IAsyncDisposable
{
    /// <summary>
    /// Inputs waiting for the owner loop. When it is full packets are dropped, as the network itself would drop them, and
    /// everything else waits. memberlist queues 1024 messages of each kind.
    /// </summary>
    private const int InputCountMax = 4096;

    /// <summary>Consul's own event channel holds 2048.</summary>
    private const int EventCountMax = 4096;

    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly GossipLoggers _loggers;
    private readonly GossipMetrics _metrics;
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<PoolInput> _inputs = Channel.CreateBounded<PoolInput>(
        new BoundedChannelOptions(InputCountMax) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait });

    private readonly Channel<GossipEvent> _events = Channel.CreateBounded<GossipEvent>(
        new BoundedChannelOptions(EventCountMax) { SingleWriter = true, FullMode = BoundedChannelFullMode.Wait });

    private readonly TaskTracker _streamTasks = new(keepFailures: true);
    private readonly ChangeSignal _membersChanged = new();

    // Does not change once the pool has started.
    private GossipPoolOptions _options;

    // Replaced whole by the owner loop, read by anyone.
    private volatile PublishedView _view = PublishedView.Empty;

    // Set once by StartAsync, before any task runs.
    private GossipNode _node = null!;
    private GossipSockets _sockets = null!;
    private StreamCodec _streamCodec = null!;
    private Keyring? _keyring;
    private SnapshotFile? _snapshot;
    private long _startTimestamp;
    private ITimer? _wakeUp;

    private Task[] _loops = [];
    private int _phase;
    private long _lastStreamAt;

    public GossipPool(GossipPoolOptions options, TimeProvider time, GossipLoggers loggers, GossipMetrics metrics)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(loggers);
        (_options, _time, _loggers, _logger, _metrics) = (options, time, loggers, loggers.Memberlist, metrics);
        Loops = LoopOwner.Standalone(_logger, time);
    }

    /// <summary>Runs the loops of the sockets and of the snapshot file. A failure of the owner loop ends the process at once.</summary>
    public LoopOwner Loops { get; init; }

    /// <summary>The members as of now. Taking it never waits; it does not change in the reader's hand.</summary>
    public MemberList Members => _view.Members;

    /// <summary>The members that are suspected to have failed, and since when.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Suspects
    {
        get
        {
            PublishedView view = _view;
            DateTimeOffset started = _time.GetUtcNow() - Now;
            return view.Suspects.ToDictionary(suspect => suspect.Key, suspect => started + suspect.Value, StringComparer.Ordinal);
        }
    }

    /// <summary>Completes when <see cref="Members"/> or <see cref="Suspects"/> change next.</summary>
    public Task NextMembersAsync() => _membersChanged.Next;

    /// <summary>Completes <see cref="NextMembersAsync"/>, because a probe has shown something new about a member.</summary>
    public void NoteMemberIdentified() => _membersChanged.Set();

    /// <summary>Ourselves, with the address and port that were bound.</summary>
    public Member LocalMember => _view.Members.Find(_options.Name)
        ?? throw new InvalidOperationException("the pool has not been started");

    /// <summary>
    /// Member changes and user events, in order. Bounded: a consumer that stops reading loses the newest events (counted in
    /// <see cref="GossipMetrics.EventsDropped"/>) and must compare with <see cref="Members"/> when it resumes. Completes at shutdown.
    /// </summary>
    public ChannelReader<GossipEvent> Events => _events.Reader;

    /// <summary>Consul's <c>serf_lan</c> or <c>serf_wan</c> figures.</summary>
    public GossipStats Stats => _view.Stats;

    /// <summary>Whether UDP is blocked at this member, or its packets get lost.</summary>
    public UdpFault UdpFault => _view.UdpFault;

    /// <summary>Since a TCP connection last arrived at the gossip port; very long if none has.</summary>
    public TimeSpan SinceLastStream => _time.GetElapsedTime(Volatile.Read(ref _lastStreamAt));

    /// <summary>The names of the members that keep responding to our probes over TCP only.</summary>
    public IReadOnlySet<string> TcpOnlyMembers => _view.TcpOnlyMembers;

    /// <summary>The keys of the keyring in Base64; none without encryption.</summary>
    public IEnumerable<string> InstalledKeys => _keyring?.Keys.Select(static key => key.Base64) ?? [];

    /// <summary>A keyring is in use.</summary>
    public bool Encrypted => _keyring is not null;

    /// <summary>Our own ring only: base64 keys, the primary first; empty without encryption.</summary>
    public IReadOnlyList<string> LocalKeys => _keyring is null ? [] : [.. _keyring.Keys.Select(key => key.Base64)];

    /// <summary>Our own network coordinate.</summary>
    public Coordinate Coordinate => _view.Coordinate;

    /// <summary>Our own coordinate, or the one that a member sent with its last answer to our probe; null before that.</summary>
    public Coordinate? CoordinateOf(string memberName) =>
        string.Equals(memberName, _options.Name, StringComparison.Ordinal) ? Coordinate : _view.CachedCoordinates.GetValueOrDefault(memberName);

    /// <summary>Binds the sockets, loads keyring and snapshot, and begins to gossip. Rejoins the snapshot's members in the background.</summary>
    /// <exception cref="GossipStartException">The port is taken, a file cannot be read, the tags are too long. Carries Go's text.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (Interlocked.Exchange(ref _phase, 1) != 0)
        {
            throw new InvalidOperationException("a pool starts once");
        }

        // Files are read and written on the way: not on the caller's thread.
        await LongWork.RunAsync(Start, cancellationToken);
    }

    /// <summary>Stops at once, without telling anyone; <see cref="LeaveAsync"/> comes before it when the departure is meant.</summary>
    public async Task ShutdownAsync()
    {
        if (Interlocked.Exchange(ref _phase, 2) != 1)
        {
            return;
        }

        await _stop.CancelAsync();
        if (_wakeUp is not null)
        {
            await _wakeUp.DisposeAsync();
        }

        _inputs.Writer.TryComplete();
        _sockets?.Dispose();
        await Task.WhenAll(_loops);
        await _streamTasks.WhenAllAsync();
        FailOperations();
        if (_snapshot is not null)
        {
            await _snapshot.DisposeAsync();
        }

        _events.Writer.TryComplete();
    }

    public async ValueTask DisposeAsync()
    {
        await ShutdownAsync();
        _stop.Dispose();
    }

    private void Start()
    {
        if ((_options.FindTagsError() ?? _options.FindAddressError()) is { } error)
        {
            throw new GossipStartException(error);
        }

        _keyring = KeyringFile.LoadOrCreate(_options.KeyringFile, _options.EncryptKey.Span);
        SnapshotState previous = SnapshotState.Empty;
        try
        {
            _sockets = GossipSockets.Bind(_options.BindAddress, _options.BindPort);
            if (_options.SnapshotFile is { } path)
            {
                _snapshot = SnapshotFile.Open(path, _options.RejoinAfterLeave, _time, _logger, out previous, Loops);
            }
        }
        catch (GossipStartException)
        {
            _sockets?.Dispose();
            throw;
        }

        var address = new MemberAddress(_options.Advertised, _options.AdvertisePort ?? _sockets.Port);
        _streamCodec = new StreamCodec(_options.Gossip, _keyring, FillNonce);
        _node = new GossipNode(
            new GossipNodeOptions
            {
                Name = _options.Name,
                Advertise = address,
                BindPort = _sockets.Port,
                Tags = GossipTags.From(_options.Tags),
                Gossip = _options.Gossip,
                Keyring = _keyring,
                MergeRule = _options.MergeRule,
                IdentityTag = ConsulTags.Identity,
                IdentityScopeTag = "dc",
                IsPreferredWitness = static member => member.GetValueOrDefault("role") is ConsulTags.ServerRole,
                AllowedCidrs = _options.AllowedCidrs,
                Snapshot = _snapshot is not null,
                RejoinAfterLeave = _options.RejoinAfterLeave,
                StartedAt = _time.GetUtcNow(),
                Seed = (ulong)Random.Shared.NextInt64(),
            },
            FillNonce);
        _startTimestamp = _time.GetTimestamp();
        _wakeUp = _time.CreateTimer(_ => _inputs.Writer.TryWrite(PoolInput.WakeUp), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        // The first turn happens here: members can be read as soon as this returns. From the next line on the loop owns the core.
        long started = _time.GetTimestamp();
        _node.Start(Now, previous);
        CarryOut();
        _metrics.Turned(default, _node.Counters, _view.Stats, started);
        var acceptor = new SocketAcceptor(_sockets.Tcp, _time, _logger);
        _loops =
        [
            Task.Run(OwnAsync, CancellationToken.None),
            Loops.RunAsync(new Loop($"{_options.Pool} gossip packets", ReceiveOnThreadPoolAsync), _stop.Token),
            Loops.RunAsync(new Loop($"{_options.Pool} gossip streams", stop => AcceptStreamsAsync(acceptor, stop)), _stop.Token),
        ];

        // Under a flood of packets every receive completes at once, so the loop might never return to its caller.
        Task ReceiveOnThreadPoolAsync(CancellationToken stop) => Task.Run(() => ReceivePacketsAsync(stop), stop);
    }

    private TimeSpan Now => _time.GetElapsedTime(_startTimestamp);

    /// <summary>Only pools with keys draw nonces, so that others never load the cipher library.</summary>
    private static void FillNonce(Span<byte> nonce) => RandomNumberGenerator.Fill(nonce);
}
