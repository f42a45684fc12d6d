namespace K8sConsul.Agent.Tests.Requests;

internal enum FieldKind
{
    Text,
    Duration,
    Number,
    Flag,
    List,
    Map,

    /// <summary>A value inside free-form JSON, which may nest to any depth.</summary>
    Nested,
}

/// <summary>A place in a request where a value can be varied.</summary>
/// <param name="Path">Begins with <c>argument</c>, <c>query</c> or <c>body</c>. A number is an index of a list.</param>
internal sealed record RequestField(string[] Path, FieldKind Kind)
{
    /// <summary>The enumerated values that the field declares.</summary>
    public IReadOnlyList<string> Values { get; init; } = [];

    /// <summary>Whether the field is a list or map of strings.</summary>
    public bool HoldsTexts { get; init; }

    /// <summary>Whether the example itself has the field. It is then more likely to matter than one that only the type has.</summary>
    public bool IsInExample { get; init; }

    public override string ToString() => string.Join('.', Path);
}
