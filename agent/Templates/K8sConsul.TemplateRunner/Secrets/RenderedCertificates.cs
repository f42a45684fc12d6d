using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Dependencies;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>
/// The rendered files that may hold the result of a <c>pkiCert</c> call, often the certificate in one and its key in another. They are
/// chosen by the text of their templates, because a template that still waits for other data has not reached its call.
/// </summary>
internal sealed class RenderedCertificates(IEnumerable<(string Template, string Destination)> files)
{
    private const int FileBytesMax = 4 * 1024 * 1024;

    private readonly (string Template, string Destination)[] _files = [.. files.Where(static file => Mentions(file.Template, "pkiCert"))];

    /// <returns>Null if a new certificate is needed.</returns>
    public PkiCertificate? Find(Dependency call)
    {
        // No template mentions a path that is computed.
        (string Template, string Destination)[] chosen =
            Array.FindAll(_files, file => Mentions(file.Template, call.Name + '"')) is { Length: > 0 } named ? named : _files;
        string text = string.Join('\n', chosen.Select(static file => Read(file.Destination)));
        return CertificateSearch.Find(text, call.Parameters, needsCa: chosen.Any(static file => Mentions(file.Template, ".CA")));
    }

    /// <returns>The files that contain the certificate.</returns>
    public IEnumerable<string> FilesWith(PkiCertificate certificate) =>
        _files.Select(static file => file.Destination).Where(path => PemBlock.IsIn(Read(path), certificate.Data.Certificate));

    private static bool Mentions(string template, string word) => template.Contains(word, StringComparison.Ordinal);

    /// <summary>A file that cannot be read counts as empty. The failure is reported when the file is written.</summary>
    private static string Read(string path) =>
        File.Exists(path) && FileStatus.IsRegular(path, followLinks: true) && GoFile.TryReadAll(path, FileBytesMax, out _) is { } bytes
            ? Encoding.UTF8.GetString(bytes)
            : string.Empty;
}
