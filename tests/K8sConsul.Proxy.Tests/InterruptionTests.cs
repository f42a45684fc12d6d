using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

/// <summary>Another thread can deny a request in the middle of a turn of its loop. A scripted caller does so at a chosen call.</summary>
public sealed class InterruptionTests
{
    private const string Response = "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ndown";

    [Theory]
    [InlineData("before the upload", "")]
    [InlineData("before the response", "up")]
    [InlineData("before the final head", "up 103")]
    [InlineData("before the download", "up 103 200")]
    [InlineData("never", "up 103 200 down end")]
    public async Task Nothing_is_forwarded_after_a_request_has_been_denied(string moment, string expected)
    {
        var time = new ManualTime();
        await using var runtime = new ProxyRuntime(new CollectingLogger<InterruptionTests>(), time);
        await using var listener = new Listener(new IPEndPoint(IPAddress.Loopback, 0), MetricsEndpoint.Create(runtime), runtime);
        using TcpListener peer = RawPeer.Listen();
        using Link carrier = await Link.ConnectAsync(peer.LocalEndpoint, TimeSpan.FromHours(1), time, CancellationToken.None);
        using var callee = new ScriptedLink(carrier, new RespondingStream());
        var pool = new ConnectionPool((_, _) => Task.FromResult(new PeerLink(callee)), TimeSpan.FromHours(1), runtime);
        var request = new MessageHead(new HeaderList()) { Method = "POST", Target = "/", HasBody = true, ContentLength = 2 };
        var caller = new ScriptedCaller(moment);
        var exchange = new Exchange(new Connection(listener, carrier), caller, request, new Signal(), runtime);
        caller.Deny = () => exchange.Interrupt(LocalReply.Denied);

        Outcome outcome = await Attempt.SendAsync(exchange, pool, peer: null, VersionChoice.Http1, RetryPolicy.None).InTimeAsync();

        Assert.Equal(expected, string.Join(' ', caller.Forwarded));
        Assert.Same(moment == "never" ? null : LocalReply.Denied, outcome.Reply);
    }

    private sealed class RespondingStream() : MemoryStream(Encoding.ASCII.GetBytes(Response))
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }

    private sealed class ScriptedCaller(string moment) : HttpStream
    {
        private bool _hasUploaded;

        public Action? Deny { get; set; }

        public List<string> Forwarded { get; } = [];

        public override StreamFault? Fault => null;

        public override HeaderList? Trailers => null;

        public override bool IsSendClosed => false;

        public override bool HasRoom
        {
            get
            {
                Reach("before the response");
                return true;
            }
        }

        public override BodyState Peek(out ReadOnlySpan<byte> data)
        {
            Reach("before the upload");
            data = _hasUploaded ? [] : "up"u8;
            return _hasUploaded ? BodyState.Ended : BodyState.Data;
        }

        public override void Consume(int count)
        {
            _hasUploaded = true;
            Forwarded.Add("up");
        }

        public override string? Obstacle(MessageHead head)
        {
            Reach("before the final head");
            return null;
        }

        public override void SendHead(MessageHead head)
        {
            Forwarded.Add($"{head.Status}");
            if (!head.IsInterim)
            {
                Reach("before the download");
            }
        }

        public override int SendBody(ReadOnlySpan<byte> data)
        {
            Forwarded.Add(Encoding.ASCII.GetString(data));
            return data.Length;
        }

        public override void SendEnd(HeaderList? trailers) => Forwarded.Add("end");

        public override void Flush()
        {
        }

        public override void Close(Http2Error code)
        {
        }

        private void Reach(string reached)
        {
            if (reached == moment)
            {
                Deny?.Invoke();
            }
        }
    }
}
