using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The CA certificates in a ConfigMap that a Gateway or a BackendTLSPolicy names.</summary>
/// <param name="Certificates">As PEM text. Nothing else of the ConfigMap is kept, because this is copied to other namespaces.</param>
/// <param name="Error">Why it cannot be used, or null. It completes the sentence "the ConfigMap NAME …".</param>
internal sealed record AuthorityBundle(string Certificates, string? Error)
{
    private const string Entry = "ca.crt";

    /// <summary>Enough for a bundle of the public roots.</summary>
    private const int EntryLengthMax = 256 * 1024;

    public bool IsUnreadable { get; private init; }

    /// <param name="known">The last content, whose certificates stay in use. Null if there is none.</param>
    public static AuthorityBundle Unreadable(AuthorityBundle? known) =>
        new(known?.Certificates ?? "", "cannot be read by the operator") { IsUnreadable = true };

    /// <param name="map">Null if it does not exist.</param>
    public static AuthorityBundle Of(V1ConfigMap? map)
    {
        if (map is null)
        {
            return Unusable("does not exist");
        }

        if (map.Data is null || !map.Data.TryGetValue(Entry, out string? text))
        {
            return Unusable($"lacks {Entry}");
        }

        return text.Length > EntryLengthMax ? Unusable($"has more than {EntryLengthMax} bytes in {Entry}") : Parse(text);
    }

    private static AuthorityBundle Parse(string text)
    {
        PemSection[] sections = [.. new PemText(text).Sections.Where(section => section.IsCertificate)];
        try
        {
            foreach (PemSection section in sections)
            {
                using X509Certificate2 certificate = section.ToCertificate();
            }
        }
        catch (CryptographicException)
        {
            return Unusable($"has a malformed certificate in {Entry}");
        }

        return sections is []
            ? Unusable($"does not hold a PEM certificate in {Entry}")
            : new AuthorityBundle(string.Concat(sections.Select(section => section.Text + "\n")), Error: null);
    }

    private static AuthorityBundle Unusable(string error) => new("", error);
}
