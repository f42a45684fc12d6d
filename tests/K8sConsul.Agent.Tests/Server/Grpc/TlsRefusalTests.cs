using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Grpc.Net;
using K8sConsul.Logging;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Grpc.Tests;

/// <summary>What a server logs about a client that does not accept its certificate.</summary>
public sealed class TlsRefusalTests
{
    [Theory]
    [InlineData(true, false, "handshake failure, which K8sConsul sends")]
    [InlineData(true, true, "internal error, which K8sConsul sends")]
    [InlineData(false, true, "internal error, which K8sConsul sends")]
    public async Task The_alert_counts_as_a_refusal_on_a_port_for_agents(bool isForAgents, bool clientThrows, string text)
    {
        using var authority = new TestAuthority();
        authority.Issue("server").Dispose();
        using var certificate = X509Certificate2.CreateFromPemFile(authority.PathOf("server.pem"), authority.PathOf("server-key.pem"));
        var log = new EventLog();
        var server = new TlsConnections(() => new() { ServerCertificate = certificate }, TimeSpan.Zero, StoppedClock.Instance, log)
        {
            IsForAgents = isForAgents,
        };
        var up = new Pipe();
        var down = new Pipe();
        await using var connection = new DefaultConnectionContext { Transport = new DuplexPipe(up.Reader, down.Writer) };
        Task serving = server.Guard(static _ => Task.CompletedTask)(connection);

        await using var client = new SslStream(
            new DuplexPipeStream(new DuplexPipe(down.Reader, up.Writer)),
            leaveInnerStreamOpen: true,
            (_, _, _, _) => clientThrows ? throw new AuthenticationException("not trusted") : false);
        await Assert.ThrowsAsync<AuthenticationException>(() => client.AuthenticateAsClientAsync("server").InTimeAsync());
        await serving.InTimeAsync();

        (int id, string message) = Assert.Single(log.Events);
        Assert.Equal(isForAgents, id == LogEvents.PeerCertificateRefused);
        Assert.Contains(text, message, StringComparison.Ordinal);
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class EventLog : ILogger
    {
        public List<(int Id, string Message)> Events { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Events.Add((eventId.Id, formatter(state, exception)));
    }
}
