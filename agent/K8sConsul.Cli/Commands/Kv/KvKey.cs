namespace K8sConsul.Cli.Commands.Kv;

internal static class KvKey
{
    /// <summary>Why no such key can be written, found before the agent is asked; null where it can.</summary>
    public static string? Reason(string key)
    {
        return key.StartsWith('/') ? $"Invalid key. Key must not begin with a '/': {key}" : null;
    }

    /// <summary>The agent redirects a path that is not normalized, so the request would be about another key, or become a read.</summary>
    /// <returns>Why a URL cannot name this key or prefix; null if it can.</returns>
    public static string? PathReason(string key)
    {
        bool isNormalized = !$"/{key}".Contains("//", StringComparison.Ordinal) && !key.Split('/').Any(static part => part is "." or "..");
        return isNormalized ? null : $"Invalid key. Key must not contain \"//\", or \".\" or \"..\" as a segment: {key}";
    }
}
