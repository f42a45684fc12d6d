namespace K8sConsul.Acl;

/// <summary>Who makes a request, for the audit log and the history of keys. It contains no secret.</summary>
/// <param name="AccessorId">Empty where ACLs are off.</param>
public sealed record TokenIdentity(string AccessorId)
{
    /// <summary>Longer texts are truncated, because every audit event and every version of a key repeats them.</summary>
    public const int TextLengthMax = 256;

    /// <summary>ACLs are off, or the token is not known.</summary>
    public static readonly TokenIdentity None = new(string.Empty);

    /// <summary>Not verified: the caller of a login chooses a part of it.</summary>
    public string Description { get; init => field = Truncate(value, TextLengthMax); } = string.Empty;

    public DateTimeOffset? CreateTime { get; init; }

    /// <summary>The name of the auth method whose login created the token; empty for other tokens.</summary>
    public string AuthMethod { get; init => field = Truncate(value, TextLengthMax); } = string.Empty;

    /// <summary>The person or service account that the auth method has verified; empty if the token does not store it.</summary>
    public string Subject { get; init => field = Truncate(value, TextLengthMax); } = string.Empty;

    /// <summary>Shortens a text, without splitting a surrogate pair.</summary>
    public static string Truncate(string text, int lengthMax)
    {
        if (text.Length <= lengthMax)
        {
            return text;
        }

        return text[..(char.IsHighSurrogate(text[lengthMax - 1]) ? lengthMax - 1 : lengthMax)];
    }
}
