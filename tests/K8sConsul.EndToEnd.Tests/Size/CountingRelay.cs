using System.Net;
using System.Net.Sockets;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>Passes TCP connections on to a port of 127.0.0.1, and counts what they carry.</summary>
internal sealed class CountingRelay : IAsyncDisposable
{
    private const int BufferBytes = 16 * 1024;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly int _targetPort;
    private readonly Task _accepting;
    private long _bytes;
    private int _connections;
    private int _feedRequests;

    public CountingRelay(int targetPort)
    {
        _targetPort = targetPort;
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>In both directions.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Those that are open.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>A proxy asks for its next feed when it has applied the last one.</summary>
    public int FeedRequests => Volatile.Read(ref _feedRequests);

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_accepting);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> relays = [];
        try
        {
            while (true)
            {
                relays.Add(RelayAsync(await _listener.AcceptSocketAsync(_stop.Token)));
            }
        }
        finally
        {
            await Task.WhenAll(relays);
        }
    }

    private async Task RelayAsync(Socket accepted)
    {
        using Socket caller = accepted;
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        Interlocked.Increment(ref _connections);
        try
        {
            caller.NoDelay = true;
            await target.ConnectAsync(IPAddress.Loopback, _targetPort, ended.Token);
            await Task.WhenAll(CopyAsync(caller, target, ended), CopyAsync(target, caller, ended));
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            // One end has gone, and the other learns it when its socket is closed.
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    private async Task CopyAsync(Socket from, Socket to, CancellationTokenSource ended)
    {
        byte[] buffer = new byte[BufferBytes];
        try
        {
            while (await from.ReceiveAsync(buffer, ended.Token) is > 0 and int count)
            {
                Interlocked.Add(ref _bytes, count);
                if (buffer.AsSpan(0, count).StartsWith("GET /v1/agent/connect/proxy-config/"u8))
                {
                    Interlocked.Increment(ref _feedRequests);
                }

                await to.SendAsync(buffer.AsMemory(0, count), ended.Token);
            }
        }
        finally
        {
            await ended.CancelAsync();
        }
    }
}
