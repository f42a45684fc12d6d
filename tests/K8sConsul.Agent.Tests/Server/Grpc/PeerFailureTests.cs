using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using K8sConsul.Grpc.Net;

namespace K8sConsul.Grpc.Tests;

public sealed class PeerFailureTests
{
    private const string Server = "server s1 at 10.0.0.1:8300";

    [Fact]
    public async Task A_refused_connection_names_the_address_once()
    {
        using Socket unused = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        unused.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = (IPEndPoint)unused.LocalEndPoint!;

        RpcException failure = await Assert.ThrowsAsync<RpcException>(() => SomeCall.AnswerAsync(address.Port));

        Assert.Equal($"cannot connect to the server at {address}: connection refused", PeerFailure.Describe(failure, address.ToString()));
    }

    [Fact]
    public void A_connection_that_is_not_accepted_in_time_names_the_server() =>
        Assert.Equal($"cannot connect to {Server}: i/o timeout", Describe(CallThatFailedWith(GrpcConnection.TimedOut())));

    [Fact]
    public void A_refused_certificate_keeps_its_reason()
    {
        var refused = new HttpRequestException("failed", new TlsHandshakeException("x509: unknown authority", new IOException()));

        Assert.Equal($"the TLS handshake with {Server} failed: x509: unknown authority", Describe(CallThatFailedWith(refused)));
    }

    [Fact]
    public void A_broken_stream_has_no_name_of_an_exception()
    {
        var reset = new IOException("The request was aborted.", new SocketException((int)SocketError.ConnectionReset));
        var ended = new HttpIOException(HttpRequestError.ResponseEnded);

        Assert.Equal($"lost the connection to {Server}: connection reset by peer", Describe(CallThatFailedWith(reset)));
        Assert.Equal($"lost the connection to {Server}: connection closed", Describe(CallThatFailedWith(ended)));
        Assert.Equal($"lost the connection to {Server}: connection closed", Describe(ended));
    }

    [Theory]
    [InlineData(StatusCode.DeadlineExceeded, "late", $"no response from {Server}: context deadline exceeded")]
    [InlineData(StatusCode.Unavailable, "transport is closing", $"transport is closing ({Server})")]
    [InlineData(StatusCode.FailedPrecondition, "No cluster leader", "No cluster leader")]
    public void Only_a_refusal_is_passed_on_without_the_server(StatusCode code, string detail, string text) =>
        Assert.Equal(text, Describe(new RpcException(new Status(code, detail))));

    private static string Describe(Exception failure) => PeerFailure.Describe(failure, "10.0.0.1:8300", "s1");

    /// <summary>Grpc.Net.Client puts the name of the exception into the detail.</summary>
    private static RpcException CallThatFailedWith(Exception cause) =>
        new(new Status(StatusCode.Unavailable, $"Error reading next message. {cause.GetType().Name}: {cause.Message}", cause));
}
