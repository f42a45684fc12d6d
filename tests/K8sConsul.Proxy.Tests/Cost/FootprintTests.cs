using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Support;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Cost;

/// <summary>Counts the bytes of a request and of an idle connection.</summary>
[CiTier]
public sealed class FootprintTests : GatewayTest, IDisposable
{
    private const int Requests = 500;
    private const int Batches = 11;
    private const int BatchConnections = 10;

    private readonly FixedApplication _application = new();
    private readonly List<NetworkStream> _idle = [];
    private readonly byte[] _buffer = new byte[4096];

    public void Dispose()
    {
        _idle.ForEach(connection => connection.Dispose());
        _application.Dispose();
    }

    /// <summary>
    /// The runtime pools the state of async methods for each thread and core, so the count varies: from 1,500 to 2,500 bytes here, and
    /// from 3,000 to 4,700 for two sidecars. The bounds leave room for that, but not for one copy of the cookie.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(7000)]
    public Task A_request_through_an_HTTPS_gateway_allocates_little_whatever_its_headers(int cookieBytes) =>
        OwnProcess.RunAsync(async process =>
        {
            StartGateway();
            await using SslStream client = await HandshakeAsync("shop.test");

            Assert.InRange(await AllocatedForRequestAsync(process, client, cookieBytes), 1, 4000);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(7000)]
    public Task A_request_through_two_sidecars_allocates_little_whatever_its_headers(int cookieBytes) =>
        OwnProcess.RunAsync(async process =>
        {
            AddSidecar("db", _application.Port);
            Apply(Http);
            await using NetworkStream client = await ConnectAsync(Web.UpstreamPort);

            Assert.InRange(await AllocatedForRequestAsync(process, client, cookieBytes), 1, 7000);
        });

    /// <summary>The bounds count allocated bytes, of which not all are resident. OpenSSL's two buffers alone would take 33 KB.</summary>
    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 3000)]
    [InlineData(true, 3000)]
    public Task An_idle_TLS_connection_of_a_gateway_holds_no_buffers(bool http2, int cookieBytes) =>
        OwnProcess.RunAsync(async process =>
        {
            StartGateway();
            List<(long Managed, long Native)> growth = [];
            for (int batch = 0; batch < Batches; batch++)
            {
                (long managedBefore, long nativeBefore) = LiveBytes(process);
                await OpenIdleAsync(http2, cookieBytes);
                (long managedAfter, long nativeAfter) = LiveBytes(process);
                growth.Add((managedAfter - managedBefore, nativeAfter - nativeBefore));
            }

            // The median, because the runtime's compiler takes and frees megabytes now and then.
            long managed = growth.Select(it => it.Managed).Order().ElementAt(Batches / 2) / BatchConnections;
            long native = growth.Select(it => it.Native).Order().ElementAt(Batches / 2) / BatchConnections;
            TestContext.Current.TestOutputHelper!.WriteLine($"bytes of a connection: {managed} managed, {native} native");
            Assert.InRange(managed, 1, 12_000);
            Assert.InRange(native, 1, 40_000);
        });

    private static byte[] RequestWith(int cookieBytes) => Encoding.ASCII.GetBytes(
        $"GET /items/1 HTTP/1.1\r\nHost: shop.test\r\nUser-Agent: test\r\nAccept: */*\r\nCookie: {new string('c', cookieBytes)}\r\n\r\n");

    private static (long Managed, long Native) LiveBytes(OwnProcess process) => (process.MeasureLiveBytes(), MallocInfo().UsedBytes);

    [DllImport("libc", EntryPoint = "mallinfo2")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern MallocCounts MallocInfo();

    private static async Task CallByHttp1Async(SslStream tls, int cookieBytes) =>
        Assert.StartsWith("200 xxx", await SendRawAsync(tls, headers: $"Cookie: {new string('c', cookieBytes)}\r\n", host: "shop.test"));

    private static async Task CallByHttp2Async(SslStream tls, int cookieBytes)
    {
        // GET / with an authority, and a cookie whose length takes three bytes (RFC 7541 §5.1).
        int rest = cookieBytes - 127;
        byte[] cookie = [0x0f, 17, 127, (byte)(0x80 | (rest & 127)), (byte)(rest >> 7), .. Enumerable.Repeat((byte)'c', cookieBytes)];
        Http2Peer peer = await Http2Peer.ClientAsync(tls);
        await peer.SendAsync(Http2Type.Headers, Http2Peer.EndOfStreamAndHeaders, 1, [0x82, 0x87, 0x84, 1, 9, .. "shop.test"u8, .. cookie]);
        Assert.Equal(1024, (await peer.ReceiveAsync(Http2Type.Data)).Payload.Length);
    }

    private void StartGateway()
    {
        Certificates = Certificates.Add("shop", Certificate("shop", "shop.test"));
        Backends.Add(Fixed("db", _application.Port));
        Serve(Listener("", Host("", Rule("db"))) with { Tls = new() { Certificates = ["shop"] } });
    }

    private async Task<long> AllocatedForRequestAsync(OwnProcess process, Stream client, int cookieBytes)
    {
        byte[] request = RequestWith(cookieBytes);
        await CallAsync(client, request, count: 50);
        long before = process.AllocatedBytes;
        await CallAsync(client, request, Requests);
        long bytes = (process.AllocatedBytes - before) / Requests;
        TestContext.Current.TestOutputHelper!.WriteLine($"bytes of a request: {bytes}");
        return bytes;
    }

    private Task CallAsync(Stream client, byte[] request, int count) => Task.Factory.StartNew(
        () =>
        {
            for (int i = 0; i < count; i++)
            {
                FixedApplication.Call(client, request, _buffer);
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default).InTimeAsync();

    /// <summary>Each client keeps only its socket, so that its own half of TLS is not counted.</summary>
    private async Task OpenIdleAsync(bool http2, int cookieBytes)
    {
        for (int i = 0; i < BatchConnections; i++)
        {
            _idle.Add(await ConnectAsync(Port));
            await using var tls = new SslStream(_idle[^1], leaveInnerStreamOpen: true);
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "shop.test",
                AllowTlsResume = false,
                CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust },
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
            }).InTimeAsync();
            await (http2 ? CallByHttp2Async(tls, cookieBytes) : CallByHttp1Async(tls, cookieBytes));
        }
    }

    /// <summary>The <c>struct mallinfo2</c> of glibc, with its member <c>uordblks</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 80)]
    private struct MallocCounts
    {
        [FieldOffset(56)]
        public long UsedBytes;
    }
}
