using System.Net.Sockets;

namespace K8sConsul.Go.Tests;

public sealed class GoNetErrorTests
{
    [Theory]
    [InlineData(SocketError.ConnectionRefused, "connection refused")]
    [InlineData(SocketError.ConnectionReset, "connection reset by peer")]
    [InlineData(SocketError.HostNotFound, "no such host")]
    [InlineData(SocketError.TooManyOpenSockets, "too many open files")]
    public void A_socket_error_is_found_below_the_exceptions_that_wrap_it(SocketError error, string reason)
    {
        var read = new IOException("Unable to read data from the transport connection.", new SocketException((int)error));

        Assert.Equal(reason, GoNetError.Reason(new HttpRequestException("An error occurred while sending the request.", read)));
    }

    [Fact]
    public void A_response_that_ends_early_is_a_closed_connection() =>
        Assert.Equal("connection closed", GoNetError.Reason(new HttpIOException(HttpRequestError.ResponseEnded)));

    [Fact]
    public void A_timeout_is_not_blamed_on_the_socket_that_it_has_closed()
    {
        var timeout = new TaskCanceledException("canceled", new SocketException((int)SocketError.OperationAborted));

        Assert.Equal("timed out", GoNetError.Reason(timeout));
    }

    [Fact]
    public void Another_failure_keeps_its_innermost_message()
    {
        var failure = new HttpRequestException("See the inner exception.", new FormatException("a bad header"));

        Assert.Null(GoNetError.FindReason(failure));
        Assert.Equal("a bad header", GoNetError.Reason(failure));
    }
}
