namespace K8sConsul.TemplateRunner.Engine;

/// <summary>A file that a template writes with <c>writeToFile</c>.</summary>
/// <param name="IsHidden">The path may come from a secret, and must not be logged.</param>
public sealed record WrittenFile(string Path, bool IsHidden = false)
{
    public override string ToString() => IsHidden ? "a file of writeToFile" : Path;
}
