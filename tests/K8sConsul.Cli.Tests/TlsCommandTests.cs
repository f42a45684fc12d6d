using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests;

/// <summary>The certificates that <c>consul tls</c> writes. Its texts are compared with the real program's by the transcripts.</summary>
public sealed class TlsCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-").FullName;

    private string Ca => Path.Combine(_folder, "c-agent-ca.pem");

    private string CaKey => Path.Combine(_folder, "c-agent-ca-key.pem");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The same flags to both programs: the certificates differ only in their keys, numbers and dates.</summary>
    [Theory]
    [FullTier(Part.Integrations)]
    [InlineData("tls ca create -domain={dir}/x", "x-agent-ca.pem")]
    [InlineData("tls ca create -domain={dir}/x -name-constraint -additional-name-constraint=foo.bar -days=9", "x-agent-ca.pem")]
    [InlineData("tls cert create -server -node=n1 -additional-dnsname=foo.bar -additional-ipaddress=10.0.0.1 -additional-ipaddress=::1", "dc1-server-consul-0.pem")]
    [InlineData("tls cert create -client -days=9", "dc1-client-consul-0.pem")]
    [InlineData("tls cert create -cli", "dc1-cli-consul-0.pem")]
    public async Task Certificates_say_what_those_of_Consul_say(string command, string file)
    {
        Assert.Equal(0, Run($"tls ca create -domain={_folder}/c").ExitCode);
        string[] arguments = [.. command.Replace("{dir}", _folder, StringComparison.Ordinal).Split(' ')];
        arguments = arguments[1] == "cert" ? [.. arguments, $"-dc={_folder}/dc1", $"-ca={Ca}", $"-key={CaKey}"] : arguments;
        file = Path.Combine(_folder, file);
        Assert.Equal(0, Run(arguments).ExitCode);
        using X509Certificate2 ours = X509CertificateLoader.LoadCertificateFromFile(file);
        File.Delete(file);
        File.Delete(file.Replace(".pem", "-key.pem", StringComparison.Ordinal));
        var words = new Normaliser();
        Assert.Equal(0, (await Runs.RealAsync(new ProgramRun(arguments), words, "127.0.0.1:1")).ExitCode);
        using X509Certificate2 real = X509CertificateLoader.LoadCertificateFromFile(file);
        Assert.Equal(Describe(real), Describe(ours));
    }

    [Fact]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void Only_the_owner_can_read_a_key()
    {
        Assert.Equal(0, Run($"tls ca create -domain={_folder}/c").ExitCode);
        Assert.Equal(0, Run($"tls cert create -client -dc={_folder}/dc1 -ca={Ca} -key={CaKey}").ExitCode);

        string[] keys = Directory.GetFiles(_folder, "*-key.pem");
        Assert.Equal(2, keys.Length);
        Assert.All(keys, key => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(key)));
    }

    /// <summary>Where later releases accept more keys than 1.8.7, or a mistake is told before a file is written.</summary>
    [Theory]
    [InlineData("tls cert create -cli -days=0", "-days must be greater than zero")]
    [InlineData("tls cert create -cli -days=9999999", "-days is too large")]
    [InlineData("tls cert create -cli -additional-ipaddress=zz", "-additional-ipaddress: \"zz\" is no IP address")]
    [InlineData("tls cert create -cli -additional-dnsname=ü", "x509: \"ü\" cannot be encoded as an IA5String")]
    public void Mistakes_are_told_and_nothing_is_written(string command, string error)
    {
        Assert.Equal(0, Run($"tls ca create -domain={_folder}/c").ExitCode);
        Assert.Equal(new RunResult(string.Empty, error + "\n", 1), Run($"{command} -dc={_folder}/dc1 -ca={Ca} -key={CaKey}"));
        Assert.Equal(2, Directory.GetFiles(_folder).Length);
    }

    [Fact]
    public void A_name_that_the_authority_may_not_certify_is_refused()
    {
        Assert.Equal(0, Run($"tls ca create -name-constraint -domain={_folder}/c").ExitCode);
        RunResult refused = Run($"tls cert create -cli -dc={_folder}/dc1 -ca={Ca} -key={CaKey} -additional-dnsname=evil.com");
        Assert.Equal((1, "x509: a root or intermediate certificate is not authorized to sign for this name\n"), (refused.ExitCode, refused.Error));
    }

    [Fact]
    public void Certificates_are_numbered()
    {
        Assert.Equal(0, Run($"tls ca create -domain={_folder}/c").ExitCode);
        string command = $"tls cert create -cli -dc={_folder}/dc1 -ca={Ca} -key={CaKey}";
        Run(command);
        File.Delete(Path.Combine(_folder, "dc1-cli-consul-0.pem"));
        Assert.Contains("dc1-cli-consul-1-key.pem", Run(command).Output, StringComparison.Ordinal);
    }

    private static RunResult Run(string command) => Run(command.Split(' '));

    private static RunResult Run(string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        int code = CommandLine.Run(arguments, new Terminal(output, error, () => Stream.Null, _ => null, TimeProvider.System));
        return new RunResult(Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()), code);
    }

    private static string Describe(X509Certificate2 certificate)
    {
        var text = new StringBuilder();
        text.AppendLine(Subject(certificate.SubjectName)).AppendLine(Subject(certificate.IssuerName));
        text.Append(certificate.SignatureAlgorithm.Value).Append(' ').Append(certificate.PublicKey.Oid.Value).Append(' ');
        text.AppendLine($"{(certificate.NotAfter - certificate.NotBefore).TotalDays} days, {certificate.GetSerialNumber().Length > 12}");
        foreach (X509Extension extension in certificate.Extensions)
        {
            // Identifiers of keys are hashes.
            bool isKeyId = extension.Oid!.Value is "2.5.29.14" or "2.5.29.35";
            text.AppendLine($"{extension.Oid.Value} {extension.Critical} {(isKeyId ? $"{extension.RawData.Length} bytes" : Convert.ToHexString(extension.RawData))}");
        }

        return text.ToString();
    }

    private static string Subject(X500DistinguishedName name) => System.Text.RegularExpressions.Regex.Replace(name.Name, "[0-9]{30,}", "{n}");
}
