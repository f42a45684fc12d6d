using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The certificate chain and the key in a Secret that a listener names.</summary>
internal sealed record CertificateSecret
{
    private const int EntryBytesMax = 64 * 1024;

    /// <summary>The key of a Secret has at most 253 characters, including its suffix.</summary>
    private const int NameLengthMax = 240;

    private CertificateSecret()
    {
    }

    /// <summary>Stands for a Secret that the API server does not hand out, so that not even its existence is known.</summary>
    public static CertificateSecret Unreadable { get; } = Unusable("cannot be read by the operator") with { IsUnreadable = true };

    public bool IsUnreadable { get; private init; }

    /// <summary>Why the Secret cannot be used, or null.</summary>
    public string? Error { get; private init; }

    /// <summary>Why the Secret's present content is not used. If it is set, this is the last good certificate of that Secret.</summary>
    public string? RenewalError { get; private init; }

    /// <summary>As of the last call of <see cref="Replacing"/>. An expired certificate is still served.</summary>
    public bool HasExpired { get; private init; }

    public byte[] Chain { get; private init; } = [];

    public byte[] Key { get; private init; } = [];

    public int Bytes => Chain.Length + Key.Length;

    /// <summary>It covers only the chain, which is public and determines the key.</summary>
    public string Digest { get; private init; } = "";

    /// <summary>Null if the Secret does not exist.</summary>
    private string? Uid { get; init; }

    private DateTimeOffset NotAfter { get; init; }

    /// <summary>The name in the model and in the gateway's own Secret. A namespace contains no dot, so it is unique.</summary>
    public static string NameOf(ObjectKey secret)
    {
        string name = $"{secret.Namespace}.{secret.Name}";
        return name.Length <= NameLengthMax ? name : ContentHash.Of(name);
    }

    /// <param name="secret">Null if it does not exist.</param>
    public static CertificateSecret Of(V1Secret? secret) =>
        secret is null ? Unusable("does not exist") : Parse(secret.Data, "tls") with { Uid = secret.Metadata?.Uid ?? "" };

    /// <summary>Reads back what <see cref="Publish"/> has put into a Gateway's own Secret.</summary>
    /// <returns>Null if that has no copy of the source.</returns>
    public static CertificateSecret? OfPublished(ObjectKey source, V1Secret? own) =>
        own?.Data is { } data && data.TryGetValue(NameOf(source) + ".uid", out byte[]? uid)
            ? Parse(data, NameOf(source)) with { Uid = Encoding.UTF8.GetString(uid) }
            : null;

    /// <summary>Pods read the chain and the key. The UID tells a restarted operator whether the source was deleted meanwhile.</summary>
    public void Publish(ObjectKey source, IDictionary<string, byte[]> data)
    {
        data[NameOf(source) + ".crt"] = Chain;
        data[NameOf(source) + ".key"] = Key;
        data[NameOf(source) + ".uid"] = Encoding.UTF8.GetBytes(Uid ?? "");
    }

    /// <summary>Whether <see cref="Replacing"/> could prefer an earlier certificate to this content.</summary>
    public bool MayBeBadRenewal(DateTimeOffset now) => IsUnreadable || (Uid is not null && (Error is not null || NotAfter < now));

    /// <summary>Chooses what to serve: this content, unless it is a bad renewal. Deleting a Secret withdraws its certificate.</summary>
    /// <param name="served">The previous choice for the same name, or null.</param>
    public CertificateSecret Replacing(CertificateSecret? served, DateTimeOffset now)
    {
        if (served is { Error: null } && (IsUnreadable || served.Uid == Uid))
        {
            bool isWorse = Error is not null || (NotAfter < now && NotAfter < served.NotAfter);
            if (isWorse)
            {
                return served with { RenewalError = Error ?? "holds an expired certificate", HasExpired = served.NotAfter < now };
            }
        }

        return this with { HasExpired = Error is null && NotAfter < now };
    }

    private static CertificateSecret Parse(IDictionary<string, byte[]>? data, string stem)
    {
        if (data is null || !data.TryGetValue(stem + ".crt", out byte[]? chain) || !data.TryGetValue(stem + ".key", out byte[]? key))
        {
            return Unusable("lacks tls.crt or tls.key");
        }

        if (chain.Length > EntryBytesMax || key.Length > EntryBytesMax)
        {
            return Unusable($"has a certificate chain or a key of more than {EntryBytesMax} bytes");
        }

        var certificates = PemText.Decode(chain, "tls.crt");
        if (!certificates.Sections.Any(static section => section.IsCertificate))
        {
            return Unusable("does not hold a PEM certificate in tls.crt");
        }

        using X509Certificate2? leaf =
            TlsIdentity.TryLoad(certificates, PemText.Decode(key, "tls.key"), out string error)?.TargetCertificate;
        return leaf is null
            ? Unusable($"does not hold a certificate and its key ({error})")
            : new CertificateSecret { Chain = chain, Key = key, Digest = ContentHash.Of(chain), NotAfter = new(leaf.NotAfter) };
    }

    /// <param name="error">It completes the sentence "the Secret NAME …".</param>
    private static CertificateSecret Unusable(string error) => new() { Error = error };
}
