using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.EndToEnd.Tests.Size;

namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>Sends requests to one agent, also as a caller that misbehaves, and notes each error that shows a lack of memory.</summary>
internal sealed class Caller(AgentProcess agent, ConcurrentQueue<string> faults)
{
    /// <summary>The reply of an agent that is down, or that has closed the connection.</summary>
    private static readonly Reply _unanswered = new(0, "no response");

    private static readonly UriCreationOptions _unchanged = new() { DangerousDisablePathAndQueryCanonicalization = true };

    public AgentProcess Agent => agent;

    public Task<Reply> PutAsync(string path, string body, CancellationToken stop) =>
        SendAsync(new GeneratedRequest("PUT", "/v1/" + path, Encoding.UTF8.GetBytes(body)), stop);

    public Task<Reply> SendAsync(string method, string path, CancellationToken stop) =>
        SendAsync(new GeneratedRequest(method, "/v1/" + path, []), stop);

    public async Task<Reply> SendAsync(GeneratedRequest generated, CancellationToken stop)
    {
        var uri = new Uri($"http://{agent.Address}:{agent.HttpPort}{generated.Target}", _unchanged);
        using var request = new HttpRequestMessage(new HttpMethod(generated.Method), uri);
        request.Content = new ByteArrayContent(generated.Body);
        try
        {
            using HttpResponseMessage response = await agent.Http.SendAsync(request, stop);
            var reply = new Reply((int)response.StatusCode, await response.Content.ReadAsStringAsync(stop));
            Judge(generated.Target, reply);
            return reply;
        }
        catch (Exception failure)
            when (IsBrokenConnection(failure) || (failure is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return _unanswered;
        }
    }

    /// <summary>Reads a response at about 200 kB/s, and then resets the connection or leaves it open until the end of the load.</summary>
    /// <param name="bytesMax">Where the caller stops reading.</param>
    public Task ReadSlowlyAsync(string target, long bytesMax, bool stalls, CancellationToken stop) => ConnectAsync(
        $"GET {target} HTTP/1.1\r\nConnection: close\r\n",
        async stream =>
        {
            byte[] piece = new byte[20_000];
            using var rate = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            int count = await stream.ReadAsync(piece, stop);
            string head = Encoding.ASCII.GetString(piece, 0, count);
            if (head.StartsWith("HTTP/1.1 500", StringComparison.Ordinal))
            {
                Judge(target, new Reply(500, head));
            }

            for (long read = count; count > 0 && read < bytesMax && await rate.WaitForNextTickAsync(stop); read += count)
            {
                count = await stream.ReadAtLeastAsync(piece, piece.Length, throwOnEndOfStream: false, stop);
            }

            if (stalls && count > 0)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, stop);
            }
        },
        stop);

    /// <summary>Sends all but the last byte of a value, and then resets the connection or waits until the agent closes it.</summary>
    public Task UploadInPartAsync(byte[] value, bool stalls, CancellationToken stop) => ConnectAsync(
        $"PUT /v1/kv/broken HTTP/1.1\r\nConnection: close\r\nContent-Length: {value.Length + 1}\r\n",
        async stream =>
        {
            await stream.WriteAsync(value, stop);
            if (stalls)
            {
                await stream.CopyToAsync(Stream.Null, stop);
            }
        },
        stop);

    /// <summary>Sends one small request, and keeps the connection until the agent closes it.</summary>
    public Task StayConnectedAsync(CancellationToken stop) =>
        ConnectAsync("GET /v1/status/leader HTTP/1.1\r\n", stream => stream.CopyToAsync(Stream.Null, bufferSize: 512, stop), stop);

    private static bool IsBrokenConnection(Exception failure) => failure is HttpRequestException or IOException or SocketException;

    private async Task ConnectAsync(string head, Func<NetworkStream, Task> converse, CancellationToken stop)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 32 * 1024 };
        socket.LingerState = new LingerOption(enable: true, seconds: 0);
        try
        {
            await socket.ConnectAsync(agent.Address, agent.HttpPort, stop);
            await using var stream = new NetworkStream(socket);
            string headers = $"Host: agent\r\nX-Consul-Token: {PressureSite.Token}\r\n\r\n";
            await stream.WriteAsync(Encoding.ASCII.GetBytes(head + headers), stop);
            await converse(stream);
        }
        catch (Exception failure) when (IsBrokenConnection(failure))
        {
            // The agent may end a slow caller, and may be down itself.
        }
    }

    private void Judge(string target, Reply reply)
    {
        if (reply.Status == 500 && LimitedProgram.OutOfMemory.IsMatch(reply.Text))
        {
            faults.Enqueue($"{agent.Name} answers {Reply.Shorten(target)} with {reply}");
        }
    }
}
