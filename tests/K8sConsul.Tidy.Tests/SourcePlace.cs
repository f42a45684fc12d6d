namespace K8sConsul.Tidy.Tests;

/// <summary>A line of a <see cref="TestSource"/> that a rule has found.</summary>
internal sealed record SourcePlace(string Path, int Line, string Text)
{
    public override string ToString() => $"tests/K8sConsul.{Path}:{Line}: {Text}";
}
