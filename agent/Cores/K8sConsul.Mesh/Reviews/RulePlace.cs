namespace K8sConsul.Mesh.Reviews;

/// <summary>Where a rule was written, in the words of its author.</summary>
/// <param name="Owner">The config entry or the resource, such as <c>http-route/shop</c>.</param>
/// <param name="Rule">Such as <c>Rules[2]</c>. Empty for the whole owner.</param>
public sealed record RulePlace(string Owner, string Rule = "", bool HasSeveralMatches = false);
