using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Tests.Client;

public sealed class TlsIdentityTests
{
    private readonly Dictionary<string, PkiNode> _nodes = new(StringComparer.Ordinal);

    public TlsIdentityTests()
    {
        _nodes["old"] = PkiNode.Root("old");
        _nodes["new"] = PkiNode.Root("new");
        _nodes["cross"] = _nodes["old"].CrossSign(_nodes["new"]);
        _nodes["issuer"] = _nodes["new"].Ca("issuer");
        _nodes["leaf"] = _nodes["issuer"].Leaf();
        _nodes["unrelated"] = PkiNode.Root("unrelated");
    }

    private PemText Key => new(_nodes["leaf"].KeyPem, "own.key");

    /// <summary>The leaf stays the same, so this also shows that the runtime does not reuse the chain of an earlier handshake.</summary>
    /// <remarks>The chain with two paths fails on a runtime that lacks the private constructor which is used for it.</remarks>
    [Fact]
    public async Task A_peer_receives_the_chain_of_the_file()
    {
        Assert.Equal("issuer", await ReceivedAsync("leaf issuer"));
        Assert.Equal("issuer cross", await ReceivedAsync("leaf issuer cross"));
        Assert.Equal("issuer new cross old", await ReceivedAsync("leaf issuer new cross old"));
        Assert.Equal("issuer cross", await ReceivedAsync("leaf leaf cross unrelated issuer issuer"));
    }

    [Theory]
    [InlineData("", "issuer", "issuer")]
    [InlineData("issuer", "issuer cross", "issuer cross")]
    [InlineData("issuer new", "issuer cross", "issuer new")]
    public void The_machine_supplies_only_issuers_that_the_file_lacks(string file, string installed, string sent)
    {
        Assert.Equal(Named(sent), TlsIdentity.IssuersOf(_nodes["leaf"].Certificate, [.. Named(file)], Named(installed)));

        IEnumerable<X509Certificate2> Named(string names) =>
            names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => _nodes[name].Certificate);
    }

    [Theory]
    [InlineData("utf-8", "\uFEFF", "\n")]
    [InlineData("utf-8", "\uFEFF", "")]
    [InlineData("utf-8", "", "")]
    [InlineData("utf-16", "\uFEFF", "\r\n")]
    [InlineData("utf-16BE", "\uFEFF", "\r\n")]
    public void Concatenated_files_lose_no_block(string encoding, string before, string after)
    {
        string[] blocks = [_nodes["leaf"].Pem, _nodes["issuer"].Pem, _nodes["leaf"].KeyPem, _nodes["cross"].Pem];
        string text = string.Concat(blocks.Select(block => before + block.TrimEnd() + after));
        var file = PemText.Decode(Encoding.GetEncoding(encoding).GetBytes(text), "all.pem");

        Assert.Equal(2, TlsIdentity.TryLoad(file, file, out _)?.IntermediateCertificates.Count);
    }

    [Fact]
    public void A_block_that_is_commented_out_is_not_read() => Assert.Empty(new PemText("#" + _nodes["old"].Pem).Certificates());

    [Theory]
    [InlineData("new issuer leaf")]
    [InlineData("issuer leaf new")]
    public void A_chain_in_the_wrong_order_is_named_with_its_file(string chain)
    {
        Assert.Null(TlsIdentity.TryLoad(FileOf(chain), Key, out string error));
        Assert.StartsWith("own.crt: tls: the chain is in the wrong order", error);
    }

    [Fact]
    public void An_encrypted_key_is_named_with_its_file()
    {
        var cipher = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        string pkcs8 = _nodes["leaf"].Key.ExportEncryptedPkcs8PrivateKeyPem("secret", cipher);
        string older = _nodes["leaf"].Key.ExportECPrivateKeyPem().Replace("KEY-----\n", "KEY-----\nProc-Type: 4,ENCRYPTED\n\n");
        foreach (string key in new[] { pkcs8, older })
        {
            Assert.Null(TlsIdentity.TryLoad(FileOf("leaf"), new PemText(key, "own.key"), out string error));
            Assert.StartsWith("own.key: tls: the private key is encrypted", error);
            Assert.NotNull(TlsIdentity.TryLoad(FileOf("leaf"), new PemText($"{key}\n{_nodes["leaf"].KeyPem}"), out _));
        }
    }

    private PemText FileOf(string names) => new(string.Concat(names.Split(' ').Select(name => _nodes[name].Pem)), "own.crt");

    private async Task<string> ReceivedAsync(string file)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        await using var client = new SslStream(socket.GetStream());
        await using var server = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));

        List<string> received = [];
        SslClientAuthenticationOptions options = TrustedAuthorities.UnverifiedClientOptions();
        options.RemoteCertificateValidationCallback = (_, _, chain, _) =>
        {
            received.AddRange(chain!.ChainPolicy.ExtraStore.Select(sent => _nodes.Single(node => node.Value.Certificate.Equals(sent)).Key));
            return received.Count > 0;
        };
        var serving = new SslServerAuthenticationOptions { ServerCertificateContext = TlsIdentity.TryLoad(FileOf(file), Key, out _) };
        await Task.WhenAll(client.AuthenticateAsClientAsync(options), server.AuthenticateAsServerAsync(serving));
        return string.Join(' ', received.Where(name => name != "leaf"));
    }
}
