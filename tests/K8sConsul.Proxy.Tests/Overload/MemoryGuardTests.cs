using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Overload;

/// <summary>An API gateway in a process whose memory the test sets. All clients have one address.</summary>
public sealed class MemoryGuardTests : GatewayTest, IDisposable
{
    private const int Limit = 1200 * 1024;
    private const int Step = Limit / 16;
    private const string Served = "200 a GET /";

    private readonly TcpListener _application = RawPeer.Listen();
    private readonly FakeMemory _memory = new();

    public MemoryGuardTests() => Runtime.MemoryGuard = new MemoryGuard(_memory, Runtime);

    public void Dispose() => _application.Dispose();

    [Fact]
    public async Task The_connection_with_a_stalled_download_is_closed_and_newer_ones_stay()
    {
        await StartAsync();
        using Http2Peer stalled = await Http2Peer.ClientAsync(await ConnectAsync(Port));
        await stalled.SendAsync(Http2Type.Settings, 0, 0, [0, 4, 0, 0, 0, 0]);
        await stalled.GetAsync(1);
        using RawPeer server = await RawPeer.AcceptAsync(_application);
        await server.SendAsync("HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\nab");
        await stalled.ReceiveAsync(Http2Type.Headers);
        await using NetworkStream other = await ConnectAsync(Port);
        Assert.Equal(Served, await SendRawAsync(other, host: "other"));

        _memory.Check(live: (Limit / 2) + Step + 1);

        await Assert.ThrowsAnyAsync<IOException>(() => stalled.ReceiveAsync(Http2Type.Data));
        Assert.Equal(Served, await SendRawAsync(other, host: "other"));
        Assert.Contains("consul_proxy_shed_connections_total 1\n", await MetricsAsync());
        Assert.Single(Log.Lines, line => line.Contains("Memory is short"));
    }

    [Fact]
    public async Task A_request_is_not_read_while_memory_is_short_and_is_served_afterwards()
    {
        await StartAsync();
        _memory.Fill();
        await using NetworkStream client = await ConnectAsync(Port);
        Task<string> call = SendRawAsync(client, host: "other");

        // The first connection asks for a check, and so does the reader that finds the memory short.
        await Eventually.TrueAsync(() => _memory.Requests == 2, "the reader is held");
        Assert.False(call.IsCompleted);
        _memory.Check(live: 0);

        Assert.Equal(Served, await call);
    }

    [Fact]
    public void A_reader_that_arrives_while_a_check_ends_does_not_begin_another_one()
    {
        var guard = new MemoryGuard(_memory, Runtime);
        _memory.Fill();
        Assert.True(guard.Holds(new Reader()));
        bool isHeld = true;
        var late = new Thread(() => isHeld = guard.Holds(new Reader()));

        // The end of the check reads the total under the guard's lock, for which the late reader then waits.
        _memory.OnNextTotal = () =>
        {
            late.Start();
            SpinWait.SpinUntil(() => late.ThreadState.HasFlag(ThreadState.WaitSleepJoin) || !late.IsAlive);
        };
        _memory.Check(live: 0, garbage: Limit);
        late.Join();

        Assert.False(isHeld);
        Assert.Equal(1, _memory.Requests);
    }

    [Fact]
    public async Task Garbage_closes_nothing()
    {
        await StartAsync();
        await using NetworkStream first = await ConnectAsync(Port);
        await using NetworkStream second = await ConnectAsync(Port);
        Assert.Equal([Served, Served], [await SendRawAsync(first, host: "other"), await SendRawAsync(second, host: "other")]);

        _memory.Check(live: Limit / 4, garbage: Limit / 4);
        Assert.Equal(0, _memory.FullCollections);
        _memory.Check(live: Limit / 4, garbage: Limit / 2);
        Assert.Equal(1, _memory.FullCollections);

        Assert.Equal([Served, Served], [await SendRawAsync(first, host: "other"), await SendRawAsync(second, host: "other")]);
    }

    [Fact]
    public async Task Memory_that_no_client_holds_closes_nothing_and_is_not_collected_again_and_again()
    {
        await StartAsync();
        await using NetworkStream client = await ConnectAsync(Port);
        Assert.Equal(Served, await SendRawAsync(client, host: "other"));

        _memory.Check(live: Limit * 3 / 4);
        _memory.Check(live: Limit * 3 / 4, garbage: Step);
        Assert.Equal(1, _memory.FullCollections);

        // Once that memory is free again, the usual threshold holds.
        _memory.Check(live: 0);
        _memory.Check(live: 0, garbage: Limit * 3 / 4);
        Assert.Equal(2, _memory.FullCollections);
        Assert.Equal(Served, await SendRawAsync(client, host: "other"));
    }

    private async Task StartAsync()
    {
        await AddBackendAsync("a");
        Backends.Add(Models.Fixed("raw", ((IPEndPoint)_application.LocalEndpoint).Port));
        Serve(Listener("", Models.Host("db", Models.Rule("raw")), Models.Host("other", Models.Rule("a"))));
    }

    private sealed class Reader : IWakeable
    {
        public void Wake()
        {
        }
    }

    private sealed class FakeMemory : IProcessMemory
    {
        private volatile Action? _check;
        private long _total;
        private int _requests;
        private long _live;
        private long _garbage;

        public long LimitBytes => Limit;

        public Action? OnNextTotal { get; set; }

        public long TotalAllocatedBytes
        {
            get
            {
                Action? action = OnNextTotal;
                OnNextTotal = null;
                action?.Invoke();
                return Interlocked.Read(ref _total);
            }
        }

        public int Requests => _requests;

        public int FullCollections { get; private set; }

        public bool Exceeds(long bytes) => _live + _garbage > bytes;

        public long Collect()
        {
            FullCollections++;
            return _live;
        }

        public void RequestChecks(Action check)
        {
            _check = check;
            Interlocked.Increment(ref _requests);
        }

        /// <summary>Allocates without a collection, so no check runs by itself.</summary>
        public void Fill()
        {
            _garbage = Limit;
            Interlocked.Add(ref _total, Limit);
        }

        public void Check(long live, long garbage = 0)
        {
            (_live, _garbage) = (live, garbage);
            _check!();
        }
    }
}
