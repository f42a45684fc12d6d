using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Dependencies;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>
/// The rendered files that may hold the result of a <c>pkiCert</c> call, often the certificate in one and its key in another. They are
/// chosen by the text of their templates, because a template that still waits for other data has not reached its call.
/// </summary>
internal sealed class RenderedCertificates(IEnumerable<CertificateTemplate> templates)
{
    private const int FileBytesMax = 4 * 1024 * 1024;

    private readonly CertificateTemplate[] _templates = [.. templates.Where(static template => template.Mentions("pkiCert"))];

    /// <returns>Null if a new certificate is needed.</returns>
    public PkiCertificate? Find(Dependency call)
    {
        // No template mentions a path that is computed.
        CertificateTemplate[] named = Array.FindAll(_templates, template => template.Mentions(call.Name + '"'));
        CertificateTemplate[] chosen = named.Length > 0 ? named : _templates;
        IEnumerable<string> paths = chosen.SelectMany(static template => template.AllFiles).Select(static file => file.Path);
        string text = string.Join('\n', paths.Distinct(StringComparer.Ordinal).Select(Read));
        return CertificateSearch.Find(text, call.Parameters, needsCa: Array.Exists(chosen, static template => template.Mentions(".CA")));
    }

    /// <returns>The files that contain the certificate, as a log may name them.</returns>
    public IEnumerable<string> FilesWith(PkiCertificate certificate) => _templates
        .SelectMany(static template => template.AllFiles)
        .Where(file => PemBlock.IsIn(Read(file.Path), certificate.Data.Certificate))
        .Select(static file => file.ToString())
        .Distinct(StringComparer.Ordinal);

    /// <summary>A file that cannot be read counts as empty. The failure is reported when the file is written.</summary>
    private static string Read(string path) =>
        File.Exists(path) && FileStatus.IsRegular(path, followLinks: true) && GoFile.TryReadAll(path, FileBytesMax, out _) is { } bytes
            ? Encoding.UTF8.GetString(bytes)
            : string.Empty;
}
