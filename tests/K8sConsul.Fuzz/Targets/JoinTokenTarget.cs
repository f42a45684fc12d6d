using System.Buffers.Text;
using System.Text;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Fuzz;

/// <summary>Reads the input as the text of a join token, and as the bytes inside one. The parser never throws.</summary>
internal static class JoinTokenTarget
{
    public static void Run(byte[] input)
    {
        Check(Encoding.UTF8.GetString(input));
        Check(JoinToken.Prefix + Base64Url.EncodeToString(input));
    }

    public static IEnumerable<byte[]> Seeds()
    {
        IssuedCertificate authority = CertificateAuthority.Create(days: 1, permitted: [], DateTimeOffset.UnixEpoch);
        var client = new JoinToken
        {
            Id = "5b1c6f0e-8d0a-4c55-9f0b-2f6a1d3e7c44",
            Datacenter = "dc1",
            Domain = "consul",
            Addresses = ["10.0.0.1:8300", "[fd00::1]:8300", "servers.example:8300"],
            Authorities = [new PemText(authority.Certificate).Sections[0].Decode()],
            Secret = new byte[JoinToken.SecretBytes],
        };
        JoinToken server = JoinSignature.TrySign(client with { IsServer = true }, new PemText(authority.Key))!;
        foreach (string text in new[] { client.Encode(), server.Encode() })
        {
            yield return Encoding.UTF8.GetBytes(text);
            yield return Base64Url.DecodeFromChars(text.AsSpan(JoinToken.Prefix.Length));
        }
    }

    private static void Check(string text)
    {
        if (JoinToken.TryParse(text, out string error) is not { } token)
        {
            Require.That(error.Length > 0, "a refusal has no reason");
            return;
        }

        string encoded = token.Encode();
        Require.That(JoinToken.TryParse(encoded, out _)?.Encode() == encoded, "a token changed in its text form");

        // These reach the machine's configuration and its terminal.
        string names = string.Concat([token.Id, token.ServerName, .. token.Addresses]);
        Require.That(names.All(static one => char.IsAsciiLetterOrDigit(one) || "-_.:[]".Contains(one)), "a name is not plain");
    }
}
