namespace K8sConsul.Operator.SelfService;

/// <summary>Reasons of the condition Synced that several kinds share.</summary>
internal static class Reasons
{
    /// <summary>The resource asks for more than its namespace is granted.</summary>
    public const string Forbidden = "Forbidden";

    /// <summary>Something that the resource refers to is missing or refused.</summary>
    public const string Waiting = "Waiting";

    /// <summary>An older resource declares the same thing.</summary>
    public const string Duplicate = "Duplicate";

    /// <summary>An object of that name exists, and does not belong to the resource.</summary>
    public const string NameConflict = "NameConflict";
}
