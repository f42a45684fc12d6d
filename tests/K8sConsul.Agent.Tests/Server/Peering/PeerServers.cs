using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Peering;

/// <summary>The two servers of the peer east, which respond only when a test tells them to.</summary>
internal sealed class PeerServers : IDisposable
{
    private readonly TcpListener[] _servers = [new(IPAddress.Loopback, 0), new(IPAddress.Loopback, 0)];
    private readonly Task<Socket>[] _accepted;

    public PeerServers()
    {
        Array.ForEach(_servers, static server => server.Start());
        _accepted = Array.ConvertAll(_servers, static server => server.AcceptSocketAsync());
        string[] addresses = Array.ConvertAll(_servers, static server => $"http://{server.LocalEndpoint}");
        Peering = new() { Name = "east", State = PeeringState.Active, SecretForPeer = "secret", PeerAddresses = [.. addresses] };
    }

    public PeeringRecord Peering { get; }

    public int FirstPort => ((IPEndPoint)_servers[0].LocalEndpoint).Port;

    public bool HasUnreadConnection => Array.Exists(_accepted, static connection => connection.IsCompleted);

    public void Dispose() => Array.ForEach(_servers, static server => server.Dispose());

    /// <summary>Reads the request of the next connection to any server.</summary>
    public async Task<PeerRequest> ReceiveAsync()
    {
        Task<Socket> next = await Task.WhenAny(_accepted).WaitAsync(Eventually.Timeout);
        int server = Array.IndexOf(_accepted, next);
        _accepted[server] = _servers[server].AcceptSocketAsync();
        Socket socket = await next;
        using var reader = new StreamReader(new NetworkStream(socket));
        var head = new List<string>();
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            head.Add(line);
        }

        return new PeerRequest(server, head[0], socket);
    }
}

internal sealed record PeerRequest(int Server, string Line, Socket Socket) : IDisposable
{
    public Task<int> RespondAsync(int status) =>
        Socket.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} \r\nConnection: close\r\nContent-Length: 2\r\n\r\n{{}}"));

    public void Dispose() => Socket.Dispose();
}
