using System.IO.Pipelines;
using K8sConsul.Acl;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.State;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Certificates;

public sealed class CertificateSignerTests
{
    [Fact]
    public async Task Requests_beyond_the_pace_are_told_to_come_back()
    {
        var time = new ManualTime();
        var desk = new CertificateSigner(
            null!, new CaStateCache(new StateStore()), signers: null!, (_, _) => new(Authorizer.Unlimited), "dc1", ["consul."],
            time, NullLogger<CertificateSigner>.Instance);
        for (int i = 0; i < CertificateSigner.RequestsPerSecond; i++)
        {
            Assert.Equal("the request names no node", await AskAsync(desk));
        }

        Assert.Equal("too many requests for certificates; try again later", await AskAsync(desk));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("the request names no node", await AskAsync(desk));
    }

    /// <summary>On a connection whose handshake is done.</summary>
    private static async Task<string> AskAsync(CertificateSigner desk)
    {
        Pipe requests = new(), replies = new();
        var connection = new DefaultConnectionContext("c", new Ends(requests.Reader, replies.Writer), new Ends(replies.Reader, requests.Writer));
        connection.Features.Set<ITlsApplicationProtocolFeature>(new Spoken());
        Task serving = desk.Guard(_ => throw new InvalidOperationException("it is no call"))(connection);
        await SigningProtocol.WriteAsync(requests.Writer.AsStream(), new SignRequest(), CancellationToken.None);
        SignReply reply = await SigningProtocol.ReadAsync(replies.Reader.AsStream(), SignReply.Parser, CancellationToken.None).InTimeAsync();
        await serving.InTimeAsync();
        return reply.Refusal;
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Spoken : ITlsApplicationProtocolFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol => SigningProtocol.Protocol.Protocol;
    }
}
