using System.Collections.Immutable;

namespace K8sConsul.Kubernetes.Resources;

/// <summary>A page of a list.</summary>
internal sealed record ResourceList<T>
{
    public ListMeta Metadata { get; set; } = new();

    public ImmutableArray<T> Items { get; set; } = [];
}

internal sealed record ListMeta
{
    /// <summary>Asks for the next page. Empty at the last one.</summary>
    public string? Continue { get; set; }

    public string ResourceVersion { get; set; } = string.Empty;
}

/// <summary>What the server says instead of an answer.</summary>
internal sealed record Status
{
    public string Message { get; set; } = string.Empty;
}
