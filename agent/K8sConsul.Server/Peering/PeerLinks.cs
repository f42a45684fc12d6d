using K8sConsul.Contracts.Client;
using K8sConsul.Server.Rpc;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Server.Peering;

/// <summary>Asks other clusters over their HTTP API.</summary>
/// <param name="seed">Decides which of a peer's servers is asked first.</param>
internal sealed class PeerLinks(ulong seed, TimeProvider time)
{
    /// <summary>What is kept for a peer, or for an address of one, is forgotten after this time without use.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromDays(1);

    private static readonly TimeSpan _connectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The caller learns soon that a peer is cut off: no other server is tried after this time.</summary>
    /// <remarks>A read that does not block still gets a second server, because one that hangs uses up this time.</remarks>
    private static readonly TimeSpan _longestSearch = TimeSpan.FromSeconds(3);

    /// <summary>By peering. One that was replaced is left to the requests that still use it.</summary>
    private readonly RecentMap<string, Link> _links = new(IdleTime, time, StringComparer.OrdinalIgnoreCase);

    /// <summary>When a peer last answered this server; null for never.</summary>
    public DateTimeOffset? LastAnswerOf(string peer) => _links.TryGetValue(peer, out Link? link) ? link.LastAnswer : null;

    /// <param name="peer">Its secret is used only for probes. The request brings its own.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="wait">How long the answer may take beyond the usual.</param>
    /// <param name="cancellationToken">The caller is gone.</param>
    /// <exception cref="ConsulException">No answer, or a refusal.</exception>
    public async ValueTask<ConsulReply<T>> AskAsync<T>(PeeringRecord peer, ConsulRequest<T> request, TimeSpan wait, CancellationToken cancellationToken)
    {
        Link link = LinkTo(peer);
        long started = time.GetTimestamp();
        ConsulException failure = new($"the peer {peer.Name} has given no address at which it can be asked");
        int attemptsMin = PeerServer.IsRead(request) && wait == TimeSpan.Zero ? 2 : 1;
        int attempts = 0;
        foreach (string address in link.Order.Arrange(peer.PeerAddresses))
        {
            try
            {
                PeerServer server = link.ServerAt(address);
                ConsulReply<T> reply = await server.SendAsync(request, wait, peer.SecretForPeer, cancellationToken).ConfigureAwait(false);
                link.NoteAnswer();
                return reply;
            }
            catch (ConsulException error) when (error.StatusCode == 0)
            {
                link.Order.MoveToEnd(address);
                failure = error;
                attempts++;
                if (attempts >= attemptsMin && time.GetElapsedTime(started) > _longestSearch)
                {
                    break;
                }
            }
            catch (OperationCanceledException) when (wait == TimeSpan.Zero)
            {
                // The caller's deadline can be shorter than the client's, and its next call must not meet the same silent server.
                link.Order.MoveToEnd(address);
                throw;
            }
        }

        throw failure;
    }

    /// <summary>Repeats a call of <see cref="AskAsync"/> once if it takes too long. It then goes to another server.</summary>
    /// <param name="timeout">For each attempt.</param>
    /// <param name="ask">Must be safe to repeat.</param>
    /// <exception cref="OperationCanceledException">The last attempt took too long, or the caller is gone.</exception>
    public async Task<T> WithSecondServerAsync<T>(
        PeeringRecord peer, TimeSpan timeout, Func<CancellationToken, ValueTask<T>> ask, CancellationToken cancellationToken)
    {
        try
        {
            return await AttemptAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && peer.PeerAddresses.Count > 1)
        {
            return await AttemptAsync().ConfigureAwait(false);
        }

        async Task<T> AttemptAsync()
        {
            using var deadline = new Deadline(timeout, time, cancellationToken);
            return await ask(deadline.Token).ConfigureAwait(false);
        }
    }

    private Link LinkTo(PeeringRecord peer)
    {
        Link link = _links.GetOrAdd(peer.Name, _ => new Link(peer, new ServerOrder(seed), time));
        if (!link.LeadsTo(peer))
        {
            link = new Link(peer, new ServerOrder(seed), time);
            _links.Set(peer.Name, link);
        }

        return link;
    }

    /// <summary>Connections to the servers of one peer.</summary>
    private sealed class Link(PeeringRecord peer, ServerOrder order, TimeProvider time)
    {
        private readonly RecentMap<string, PeerServer> _servers = new(IdleTime, time, StringComparer.Ordinal);
        private long _lastAnswer;

        public ServerOrder Order => order;

        /// <summary>Null for never.</summary>
        public DateTimeOffset? LastAnswer => Interlocked.Read(ref _lastAnswer) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

        public void NoteAnswer() => Interlocked.Exchange(ref _lastAnswer, time.GetUtcNow().UtcTicks);

        public bool LeadsTo(PeeringRecord other) =>
            string.Equals(peer.PeerAuthorities, other.PeerAuthorities, StringComparison.Ordinal)
            && string.Equals(peer.PeerServerName, other.PeerServerName, StringComparison.Ordinal);

        public PeerServer ServerAt(string address) => _servers.GetOrAdd(address, Connect);

        private PeerServer Connect(string address)
        {
            var options = new ConsulClientOptions
            {
                Address = address,
                CaPem = peer.PeerAuthorities,
                TlsServerName = peer.PeerServerName,
                ConnectTimeout = _connectTimeout,
            };
            return new PeerServer(ConsulClient.TryCreate(options, out string error) ?? throw new ConsulException(error), time);
        }
    }
}
