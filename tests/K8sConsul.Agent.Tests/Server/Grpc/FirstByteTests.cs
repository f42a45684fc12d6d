using System.IO.Pipelines;
using K8sConsul.Grpc.Net;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Grpc.Tests;

public sealed class FirstByteTests
{
    private readonly Pipe _sent = new();

    private DefaultConnectionContext Connection => new() { Transport = new Received(_sent.Reader) };

    [Fact]
    public async Task It_is_told_and_left_for_whoever_reads_next()
    {
        await _sent.Writer.WriteAsync("PRI"u8.ToArray());
        Assert.Equal((byte)'P', await FirstByte.PeekAsync(Connection, CancellationToken.None));
        Assert.Equal(3, (await _sent.Reader.ReadAsync()).Buffer.Length);
    }

    [Fact]
    public async Task A_client_that_goes_without_a_word_is_no_error()
    {
        await _sent.Writer.CompleteAsync();
        Assert.Null(await FirstByte.PeekAsync(Connection, CancellationToken.None));
    }

    [Fact]
    public async Task Nor_is_one_whose_connection_breaks()
    {
        await _sent.Writer.CompleteAsync(new ConnectionResetException("Connection reset by peer"));
        Assert.Null(await FirstByte.PeekAsync(Connection, CancellationToken.None));
    }

    [Fact]
    public async Task Nor_is_one_that_stays_silent()
    {
        Assert.Null(await FirstByte.PeekAsync(Connection, new CancellationToken(canceled: true)));
    }

    private sealed class Received(PipeReader input) : IDuplexPipe
    {
        public PipeReader Input => input;

        public PipeWriter Output => throw new NotSupportedException();
    }
}
