using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

/// <summary>The errors that a client gets for frames that its streams' states forbid (RFC 9113 §5.1), and for a wrong preface.</summary>
public sealed class Http2ConformanceTests : MeshTest
{
    private const byte EndOfStream = 1;
    private const byte Padded = 8;
    private const byte HasPriority = 32;

    private static readonly byte[] _get = [0x82, 0x86, 0x84, 1, 2, .. "db"u8];
    private static readonly byte[] _trailers = [0, 1, (byte)'t', 0];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Data_for_a_stream_that_the_client_has_closed_resets_only_that_stream(bool byReset)
    {
        using Http2Peer client = await OpenAsync();
        await CloseFirstStreamAsync(client, byReset);

        await client.SendAsync(Http2Type.Data, EndOfStream, 1, [0]);

        Http2Frame reset = await client.ReceiveAsync(Http2Type.ResetStream);
        Assert.Equal((1, (byte)Http2Error.StreamClosed), (reset.StreamId, reset.Payload[3]));
        await AssertServesAsync(client, streamId: 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Headers_for_a_stream_that_the_client_has_closed_end_the_connection(bool byReset)
    {
        using Http2Peer client = await OpenAsync();
        await CloseFirstStreamAsync(client, byReset);

        await client.GetAsync(1);

        await AssertEndsAsync(client, Http2Error.StreamClosed);
    }

    [Fact]
    public async Task Frames_that_may_have_crossed_our_reset_are_ignored()
    {
        using Http2Peer client = await OpenAsync();
        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfHeaders, 1, [0x82]);
        await client.ReceiveAsync(Http2Type.ResetStream);
        await AssertServesAsync(client, streamId: 3);

        await client.SendAsync(Http2Type.Data, 0, 1, [0]);
        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders, 1, _trailers);

        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfHeaders, 5, [0x82]);
        Assert.Equal(5, (await client.ReceiveAsync(Http2Type.ResetStream)).StreamId);
    }

    [Fact]
    public async Task The_rest_of_an_upload_that_got_an_early_response_is_ignored()
    {
        using Http2Peer client = await OpenAsync(DenyWeb);
        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfHeaders, 1, _get);
        Task<Http2Frame> reset = client.ReceiveAsync(Http2Type.ResetStream);
        await Time.AdvanceThroughTimersAsync(ServerTimeouts.RefusedUpload, reset);
        Assert.Equal((byte)Http2Error.NoError, (await reset).Payload[3]);

        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders, 1, _trailers);

        await AssertServesAsync(client, streamId: 3);
    }

    [Fact]
    public async Task An_outsider_gets_time_to_stop_a_refused_upload_before_its_reset()
    {
        int port = Ports.Take();
        Web.Kind = "ingress-gateway";
        Apply(Http, "{'Kind':'ingress-gateway','Name':'web','Listeners':[{'Protocol':'http','Port':" + port
            + ",'Services':[{'Name':'db','Hosts':['other.test']}]}]}");
        using Http2Peer client = await Http2Peer.ClientAsync(await ConnectAsync(port));
        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfHeaders, 1, _get);
        await client.ReceiveAsync(Http2Type.Data);
        await client.SendAsync(Http2Type.Ping, 0, 0, new byte[8]);
        Assert.Equal(Http2Type.Ping, (await client.ReceiveAsync(Http2Type.Ping, Http2Type.ResetStream)).Type);

        Time.Advance(ServerTimeouts.RefusedUpload);

        Assert.Equal((byte)Http2Error.NoError, (await client.ReceiveAsync(Http2Type.ResetStream)).Payload[3]);
    }

    [Fact]
    public async Task A_client_gets_that_time_also_if_the_application_refuses_and_closes()
    {
        using TcpListener port = RawPeer.Listen();
        AddSidecar("db", ((IPEndPoint)port.LocalEndpoint).Port);
        Apply(Http);
        using Http2Peer client = await Http2Peer.ClientAsync(await ConnectAsync(Web.UpstreamPort));
        await client.SendAsync(Http2Type.Headers, Http2Peer.EndOfHeaders, 1, _get);
        using (RawPeer application = await RawPeer.AcceptAsync(port))
        {
            await application.ReadHeadAsync();
            await application.SendAsync("HTTP/1.1 401 No\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno");
        }

        await client.ReceiveAsync(Http2Type.Data);
        long refusedAt = Time.GetTimestamp();
        Task<Http2Frame> reset = client.ReceiveAsync(Http2Type.ResetStream);
        await Time.AdvanceThroughTimersAsync(ServerTimeouts.RefusedUpload, reset);

        Assert.Equal((byte)Http2Error.NoError, (await reset).Payload[3]);
        Assert.True(Time.GetElapsedTime(refusedAt) >= ServerTimeouts.RefusedUpload);
    }

    [Fact]
    public async Task A_new_stream_with_a_lower_ID_ends_the_connection()
    {
        using Http2Peer client = await OpenAsync();
        await client.GetAsync(5);

        await client.GetAsync(3);

        await AssertEndsAsync(client, Http2Error.ProtocolError);
    }

    [Theory]
    [InlineData("priority")]
    [InlineData("headers")]
    [InlineData("padded headers")]
    public async Task A_stream_may_depend_on_another_but_not_on_itself(string frame)
    {
        using Http2Peer client = await OpenAsync();
        byte[] onThird = [0x80, 0, 0, 3, 255];
        Task SendAsync(int streamId) => frame switch
        {
            "priority" => client.SendAsync(Http2Type.Priority, 0, streamId, onThird),
            "headers" => client.SendAsync(
                Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders | HasPriority, streamId, [.. onThird, .. _get]),
            _ => client.SendAsync(
                Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders | HasPriority | Padded, streamId, [1, .. onThird, .. _get, 0]),
        };
        await SendAsync(streamId: 1);
        await client.SendAsync(Http2Type.Ping, 0, 0, new byte[8]);
        await client.ReceiveAsync(Http2Type.Ping);

        await SendAsync(streamId: 3);

        await AssertEndsAsync(client, Http2Error.ProtocolError);
    }

    [Theory]
    [InlineData("NO PREFACE\r\n\r\n", true)]
    [InlineData("NO PREFACE\r\n\r\n", false)]
    [InlineData("PRI * HTTP/3", false)]
    public async Task An_invalid_preface_gets_an_error_of_HTTP2_where_that_is_expected(string preface, bool usesTls)
    {
        Sidecar db = await AddServiceAsync(http2: true);
        Apply(Grpc);
        Stream stream = usesTls
            ? await ConnectTlsAsync(db.Port, Web.Credentials, SslApplicationProtocol.Http2)
            : await ConnectAsync(Web.UpstreamPort);
        using var client = new Http2Peer(stream);

        await client.SendAsync(Encoding.ASCII.GetBytes(preface));

        await AssertEndsAsync(client, Http2Error.ProtocolError);
    }

    [Theory]
    [InlineData(Grpc, "\r\nGET / HTTP/1.1\r\nHost: db\r\n\r\n", "HTTP/1.1 200")]
    [InlineData(Http, "NO PREFACE\r\n\r\n", "HTTP/1.1 400")]
    public async Task Other_clients_are_still_served_as_HTTP1(string protocol, string request, string response)
    {
        await AddServiceAsync(http2: protocol == Grpc);
        Apply(protocol);
        using RawPeer client = await RawPeer.ConnectAsync(Web.UpstreamPort);

        await client.SendAsync(request);

        Assert.StartsWith(response, await client.ReadHeadAsync(), StringComparison.Ordinal);
    }

    private static async Task AssertEndsAsync(Http2Peer client, Http2Error code) =>
        Assert.Equal((byte)code, (await client.ReceiveAsync(Http2Type.GoAway)).Payload[7]);

    private static async Task AssertServesAsync(Http2Peer client, int streamId)
    {
        await client.GetAsync(streamId);
        Assert.Equal(streamId, (await client.ReceiveAsync(Http2Type.Headers)).StreamId);
    }

    private static async Task CloseFirstStreamAsync(Http2Peer client, bool byReset)
    {
        if (byReset)
        {
            byte[] request = Http2Peer.Encode(Http2Type.Headers, Http2Peer.EndOfHeaders, 1, _get);
            await client.SendAsync([.. request, .. Http2Peer.Encode(Http2Type.ResetStream, 0, 1, [0, 0, 0, 8])]);
        }
        else
        {
            await AssertServesAsync(client, streamId: 1);
        }
    }

    /// <summary>The application responds without a body, so a response's head ends its stream.</summary>
    private async Task<Http2Peer> OpenAsync(params string[] entries)
    {
        await AddServiceAsync(static _ => Task.CompletedTask);
        Apply([Http, .. entries]);
        NetworkStream stream = await ConnectAsync(Web.UpstreamPort);
        return await Http2Peer.ClientAsync(stream);
    }
}
