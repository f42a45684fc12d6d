using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>Requests that meet a proxy or an application while it stops.</summary>
[CiTier]
public sealed class DrainTests : MeshTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_that_crosses_the_first_GOAWAY_is_served(bool drainsBeforeFirstRequest)
    {
        Sidecar db = await AddServiceAsync(http2: true);
        Apply(Grpc);
        using Http2Peer client = await Http2Peer.ClientAsync(await ConnectTlsAsync(db.Port, Web.Credentials, SslApplicationProtocol.Http2));
        await client.ReceiveAsync(Http2Type.Settings);
        Task? drained = drainsBeforeFirstRequest ? db.Plane.DrainAsync(inboundOnly: true) : null;
        await client.GetAsync(1);
        if (drained is null)
        {
            await client.ReceiveAsync(Http2Type.Data);
            drained = db.Plane.DrainAsync(inboundOnly: true);
        }

        Assert.Equal(int.MaxValue, (await client.ReceiveAsync(Http2Type.GoAway)).LastStreamId);
        await client.GetAsync(3);
        while ((await client.ReceiveAsync(Http2Type.Data)).StreamId != 3)
        {
        }

        Time.Advance(ServerTimeouts.DrainNotice);
        while ((await client.ReceiveAsync(Http2Type.GoAway)).LastStreamId != 3)
        {
        }

        client.Dispose();
        await drained.InTimeAsync();
    }

    [Fact]
    public async Task Large_responses_arrive_whole_through_a_drain()
    {
        byte[] sent = new byte[8_000_000];
        new Random(1).NextBytes(sent);
        Sidecar db = await AddServiceAsync(context => context.Response.Body.WriteAsync(sent, context.RequestAborted).AsTask());
        Apply(Http);
        Stream[] bodies = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Client.GetStreamAsync("/")));
        Task<byte[][]> reading = Task.WhenAll(bodies.Select(async body =>
        {
            byte[] received = new byte[sent.Length];
            await body.ReadExactlyAsync(received);
            return received;
        }));

        await db.Plane.DrainAsync(inboundOnly: true).InTimeAsync();

        Assert.All(await reading.InTimeAsync(), received => Assert.True(received.SequenceEqual(sent)));
    }

    [Fact]
    public async Task An_upload_that_a_stopping_application_refuses_goes_to_another_instance()
    {
        using var stopping = new TcpListener(IPAddress.Loopback, Ports.Take());
        stopping.Start();
        AddSidecar("db", ((IPEndPoint)stopping.LocalEndpoint).Port);
        await AddServiceAsync(name: "backup", http2: true);
        Apply(Grpc, "{'Kind':'service-resolver','Name':'db','Failover':{'*':{'Service':'backup'}}}");

        // One byte more than the initial window, so the upload is still in progress.
        string body = new('x', ReplayableBody.BytesMax);
        Task<HttpResponseMessage> call = Client.PostAsync("/", new StringContent(body));
        using Http2Peer application = await Http2Peer.ServerAsync(new NetworkStream(await stopping.AcceptSocketAsync().InTimeAsync(), true));
        for (int bytes = 0; bytes < body.Length - 1;)
        {
            bytes += (await application.ReceiveAsync(Http2Type.Data)).Payload.Length;
        }

        stopping.Stop();
        await application.GoAwayAsync();

        using HttpResponseMessage response = await call;
        Assert.Equal($"backup POST / {body}", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_reset_during_a_slow_upload_is_not_blamed_on_the_caller()
    {
        await AddServiceAsync(
            context =>
            {
                context.Abort();
                return Task.CompletedTask;
            },
            http2: true);
        Apply(Grpc);

        Assert.Equal("503 upstream reset before headers", await CallAsync("POST /", "Transfer-Encoding: chunked\r\n"));
    }
}
