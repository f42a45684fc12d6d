using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>.NET's defaults for PEM and chains differ from ours, so only one folder may use those APIs.</summary>
public sealed partial class CertificateApiTests
{
    private const string OnePlace = "agent/Shared/K8sConsul.Contracts/Client/Trust/";

    [Fact]
    public void Only_one_folder_reads_PEM_and_builds_chains()
    {
        string[] found =
        [
            .. from file in Repository.Files("*.cs", "agent", "operator", "registrator")
               where !Repository.Relative(file).StartsWith(OnePlace, StringComparison.Ordinal)
               from line in File.ReadLines(file).Index()
               where IsUse(line.Item)
               select $"{Repository.Relative(file)}:{line.Index + 1}: {line.Item.Trim()}",
        ];
        Assert.True(found.Length == 0, $"Use PemText, TlsIdentity or TrustedAuthorities:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("var leaf = X509Certificate2.CreateFromPem(chain, key);")]
    [InlineData("X509Certificate2.CreateFromEncryptedPemFile(path, password)")]
    [InlineData("roots.ImportFromPemFile(path);")]
    [InlineData("CertificateRequest.LoadSigningRequestPem(text, hash)")]
    [InlineData("while (PemEncoding.TryFind(rest, out PemFields block))")]
    [InlineData("return X509CertificateLoader.LoadCertificate(bytes);")]
    [InlineData("using var chain = new X509Chain();")]
    [InlineData("using X509Chain chain = new();")]
    [InlineData("CertificateChainPolicy = new() { RevocationMode = default },")]
    [InlineData("policy.CustomTrustStore.AddRange(roots);")]
    [InlineData("foreach (var status in chain.ChainStatus)")]
    [InlineData("SslStreamCertificateContext.Create(leaf, intermediates, offline: true)")]
    [InlineData("new SslServerAuthenticationOptions { ServerCertificate = leaf }")]
    [InlineData("tls.ClientCertificates = [own];")]
    public void A_use_is_found(string line) => Assert.True(IsUse(line));

    [Theory]
    [InlineData("PemEncoding.WriteString(label, bytes)")]
    [InlineData("CertificateChainPolicy = roots.Policy(now),")]
    [InlineData("private bool Verify(X509Chain? chain, SslPolicyErrors errors)")]
    [InlineData("ServerCertificateContext = identity,")]
    [InlineData("// CreateFromPem skips such a block.")]
    public void Writing_PEM_and_passing_a_chain_on_are_allowed(string line) => Assert.False(IsUse(line));

    private static bool IsUse(string line) => !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && Api().IsMatch(line);

    [GeneratedRegex(
        """
        # Reading.
        From(Encrypted)?Pem | \bLoad\w*Pem\b | PemEncoding\.(Try)?Find | X509CertificateLoader | new\ X509Certificate2?\(
        # Verifying.
        | new\ X509Chain | X509Chain\??\ \w+\ =\ new | X509Chain\.Create | ChainPolicy(\ \w+)?\ =\ new\ ?[({] | X509Chain(Status|TrustMode)
        | \.(ChainPolicy|ChainStatus|ChainElements|CustomTrustStore|ExtraStore)\b | X509RevocationMode | SslCertificateTrust
        # Presenting. For a bare certificate, .NET builds a chain and downloads what is missing.
        | SslStreamCertificateContext\.Create | \bServerCertificate\ = | \bClientCertificates(\ =\ (\[|new)|\.Add)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Api();
}
