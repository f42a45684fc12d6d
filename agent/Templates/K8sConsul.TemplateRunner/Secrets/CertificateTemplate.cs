using K8sConsul.TemplateRunner.Engine;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>A template, and the files in which it may have left the result of a <c>pkiCert</c> call.</summary>
internal sealed record CertificateTemplate(string Text, string Destination)
{
    /// <summary>Gives the targets of its <c>writeToFile</c> calls, which are known only once it has been executed.</summary>
    public Func<IReadOnlyList<WrittenFile>> OtherFiles { get; init; } = static () => [];

    public IEnumerable<WrittenFile> AllFiles => OtherFiles().Prepend(new WrittenFile(Destination));

    public bool Mentions(string word) => Text.Contains(word, StringComparison.Ordinal);
}
