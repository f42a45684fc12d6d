using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Grpc.Tests;

public sealed class TlsTests : IDisposable
{
    private readonly X509Certificate2 _server = Certificate("server.dc1.consul");
    private readonly X509Certificate2 _client = Certificate("client.dc1.consul");

    [Fact]
    public async Task Both_sides_prove_themselves_and_the_server_sees_the_client()
    {
        string? seen = null;
        using RawServer server = await RawServer.StartAsync(
            features =>
            {
                seen = features.GetRequiredFeature<ITlsConnectionFeature>().ClientCertificate?.Subject;
                return RawServer.AnswerWellAsync(features);
            },
            () => ServerOptions(accepted: _client));
        Assert.Empty(await SomeCall.AnswerAsync(server.Port, With(() => ClientOptions(accepted: _server, own: _client))));
        Assert.Equal("CN=client.dc1.consul", seen);
    }

    [Fact]
    public async Task An_unknown_server_is_refused_with_Gos_words()
    {
        using RawServer server = await RawServer.StartAsync(RawServer.AnswerWellAsync, () => ServerOptions(accepted: null));
        Assert.Equal(
            "rpc error: code = Unavailable desc = connection error: desc = \"transport: authentication handshake failed: x509: certificate signed by unknown authority\"",
            await SomeCall.FailureAsync(server.Port, With(() => new SslClientAuthenticationOptions { TargetHost = "server.dc1.consul" })));
    }

    [Fact]
    public async Task A_certificate_for_another_name_is_refused_with_Gos_words()
    {
        using RawServer server = await RawServer.StartAsync(RawServer.AnswerWellAsync, () => ServerOptions(accepted: null));
        Assert.EndsWith(
            "x509: certificate is valid for server.dc1.consul, not other.dc1.consul\"",
            await SomeCall.FailureAsync(server.Port, With(() => new SslClientAuthenticationOptions { TargetHost = "other.dc1.consul" })),
            StringComparison.Ordinal);
        Assert.EndsWith(
            "x509: cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs\"",
            await SomeCall.FailureAsync(server.Port, With(() => new SslClientAuthenticationOptions())),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_reason_of_a_callback_that_throws_is_not_taken_for_an_error_of_the_transport()
    {
        using RawServer server = await RawServer.StartAsync(RawServer.AnswerWellAsync, () => ServerOptions(accepted: null));
        SslClientAuthenticationOptions options = new TrustedAuthorities([_server]).ClientOptions();
        options.TargetHost = "mainframe.test";

        string failure = await SomeCall.FailureAsync(server.Port, With(() => options));

        Assert.EndsWith("x509: certificate is valid for server.dc1.consul, not mainframe.test\"", failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_without_the_wanted_certificate_gets_nothing()
    {
        using RawServer server = await RawServer.StartAsync(RawServer.AnswerWellAsync, () => ServerOptions(accepted: _client));
        string text = await SomeCall.FailureAsync(server.Port, With(() => ClientOptions(accepted: _server, own: null)));
        Assert.StartsWith("rpc error: code = Unavailable desc = ", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TLS_to_a_plain_server_reads_as_in_Go()
    {
        using RawServer server = await RawServer.StartAsync(RawServer.AnswerWellAsync);
        Assert.Equal(
            "rpc error: code = Unavailable desc = connection error: desc = \"transport: authentication handshake failed: tls: first record does not look like a TLS handshake\"",
            await SomeCall.FailureAsync(server.Port, With(() => ClientOptions(accepted: _server, own: null))));
    }

    [Fact]
    public async Task Plain_HTTP2_to_a_TLS_server_is_unavailable()
    {
        using RawServer server = await RawServer.StartAsync(RawServer.AnswerWellAsync, () => ServerOptions(accepted: null));
        Assert.Equal("rpc error: code = Unavailable desc = connection closed", await SomeCall.FailureAsync(server.Port));
    }

    public void Dispose()
    {
        _server.Dispose();
        _client.Dispose();
    }

    private static GrpcConnection With(Func<SslClientAuthenticationOptions> tls) => new() { Tls = tls };

    private static SslClientAuthenticationOptions ClientOptions(X509Certificate2 accepted, X509Certificate2? own) => new()
    {
        RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null && certificate.GetCertHashString() == accepted.GetCertHashString(),
        ClientCertificates = own is null ? null : [own],
    };

    private SslServerAuthenticationOptions ServerOptions(X509Certificate2? accepted) => new()
    {
        ServerCertificate = _server,
        ClientCertificateRequired = accepted is not null,
        RemoteCertificateValidationCallback = (_, certificate, _, _) => accepted is null || certificate?.GetCertHashString() == accepted.GetCertHashString(),
    };

    private static X509Certificate2 Certificate(string name)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new($"CN={name}", key, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(30));
        return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pfx), password: null);
    }
}
