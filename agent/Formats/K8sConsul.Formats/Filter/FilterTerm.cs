namespace K8sConsul.Filter;

/// <summary>One comparison of an expression, without its operator.</summary>
/// <param name="Path">The names of its selector.</param>
/// <param name="Value">Null for <c>is empty</c> and <c>is not empty</c>.</param>
public sealed record FilterTerm(IReadOnlyList<string> Path, string? Value);
