using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Server.Joining;

/// <summary>
/// A server token leads to the key of the TLS CA, so it counts only with a signature by that key. The command signs it from the key's
/// file. No route does, because <c>acl:write</c> would then lead to the key.
/// </summary>
/// <remarks>The leader generates the secret, so nobody can store a second record for a signed token that was spent.</remarks>
public static class JoinSignature
{
    /// <summary>The signed part of a certificate begins with the byte 0x30, so neither signature can pass for the other.</summary>
    private static ReadOnlySpan<byte> Purpose => "K8sConsul server join token\0"u8;

    /// <summary>
    /// Signs a token, and drops the CAs that have another key. The agent that supplied the token could otherwise add a CA and an address
    /// of its own, and receive the signature from the joining machine.
    /// </summary>
    /// <returns>Null if none of the token's CAs has this key.</returns>
    public static JoinToken? TrySign(JoinToken token, PemText key)
    {
        byte[] message = Message(token.Secret);
        byte[]? signature = null;
        List<byte[]> matching = [];
        foreach (byte[] authority in token.Authorities)
        {
            using X509Certificate2? pair = CertificateFiles.TryJoin(new PemText(JoinToken.ToPem(authority)), key, out _, out _);
            if (pair is not null)
            {
                matching.Add(authority);
                signature ??= Sign(pair, message);
            }
        }

        return signature is null ? null : token with { Authorities = matching, Signature = signature };
    }

    /// <summary>Whether the signature is by this very key. Another CA that the server trusts does not count.</summary>
    public static bool IsValid(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> signature, IReadOnlyList<byte[]> authorities, PemText key)
    {
        foreach (byte[] authority in authorities)
        {
            using X509Certificate2? pair = CertificateFiles.TryJoin(new PemText(JoinToken.ToPem(authority)), key, out _, out _);
            if (pair is not null)
            {
                return Verify(pair, Message(secret), signature);
            }
        }

        return false;
    }

    private static byte[] Message(ReadOnlySpan<byte> secret) => [.. Purpose, .. secret];

    private static byte[]? Sign(X509Certificate2 pair, byte[] message)
    {
        using ECDsa? curve = pair.GetECDsaPrivateKey();
        using RSA? rsa = pair.GetRSAPrivateKey();
        return curve?.SignData(message, HashAlgorithmName.SHA256)
            ?? rsa?.SignData(message, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
    }

    private static bool Verify(X509Certificate2 pair, byte[] message, ReadOnlySpan<byte> signature)
    {
        using ECDsa? curve = pair.GetECDsaPublicKey();
        using RSA? rsa = pair.GetRSAPublicKey();
        return curve?.VerifyData(message, signature, HashAlgorithmName.SHA256)
            ?? rsa?.VerifyData(message, signature, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            ?? false;
    }
}
