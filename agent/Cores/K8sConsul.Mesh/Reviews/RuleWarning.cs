namespace K8sConsul.Mesh.Reviews;

/// <summary>A valid rule that does not do what it says. It never changes how a request is treated.</summary>
/// <param name="Problem">What follows the rule's name in a sentence, such as "gets no requests".</param>
/// <param name="Reason">It may quote the object in <see cref="Cause"/>.</param>
public sealed record RuleWarning(RulePlace Place, string Problem, string Reason)
{
    /// <summary>The type of the condition in a status, and its reason.</summary>
    public const string Condition = "RuleWarning";

    /// <summary>The other object that causes it, in the form of <see cref="RulePlace.Owner"/>. Empty if there is none.</summary>
    public string Cause { get; init; } = string.Empty;

    /// <summary>The two rules meet because a request is rewritten, and not because one has precedence.</summary>
    public bool IsByRewrite { get; init; }

    /// <summary>For the status of its owner.</summary>
    public string Text => $"{Place.Rule.Or("it")} {Problem}: {Reason}";

    /// <summary>A full sentence that also names the owner.</summary>
    public override string ToString() =>
        Place.Rule.Length > 0 ? $"In {Place.Owner}, {Text}." : $"The entry {Place.Owner} {Problem}: {Reason}.";
}
