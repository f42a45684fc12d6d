namespace K8sConsul.Hcl;

/// <summary>A parsed text, or what is wrong with it.</summary>
public sealed class ParseOutcome
{
    private ParseOutcome(ConfigObject? root, string error, SourcePosition errorPosition, IReadOnlyList<ReplacedKey> replaced)
    {
        ErrorPosition = errorPosition;
        Root = root;
        Error = error;
        Replaced = replaced;
    }

    /// <summary>Null when refused.</summary>
    public ConfigObject? Root { get; }

    /// <summary>Consul's own text for the mistake; empty when accepted.</summary>
    public string Error { get; }

    /// <summary>The place of the mistake where <see cref="Error"/> does not tell it, as Go's words for JSON do not.</summary>
    public SourcePosition ErrorPosition { get; }

    /// <summary>Keys given once more, whose earlier value is lost.</summary>
    public IReadOnlyList<ReplacedKey> Replaced { get; }

    internal static ParseOutcome Accepted(ConfigObject root, IReadOnlyList<ReplacedKey> replaced)
    {
        return new ParseOutcome(root, string.Empty, default, replaced);
    }

    internal static ParseOutcome Refused(string error, SourcePosition position = default)
    {
        return new ParseOutcome(null, error, position, []);
    }
}

/// <summary>A key and the place of the value that replaced its earlier one.</summary>
public readonly record struct ReplacedKey(string Key, SourcePosition Position);
