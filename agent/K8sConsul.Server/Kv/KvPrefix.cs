using K8sConsul.Go;

namespace K8sConsul.Server.Kv;

/// <summary>A prefix is plain text, as in Consul. But a caller who gives <c>app</c> often means the folder <c>app/</c>.</summary>
internal static class KvPrefix
{
    /// <param name="prefix">The caller must have access to all its keys, because the warning names one.</param>
    /// <param name="keys">Those that the request affects. They are not read if the prefix is a folder.</param>
    /// <returns>A warning, or null if all keys are in the folder of that name.</returns>
    public static string? FindKeyOutsideFolder(string prefix, IEnumerable<string> keys)
    {
        if (prefix.Length == 0 || prefix.EndsWith('/'))
        {
            return null;
        }

        return keys.FirstOrDefault(key => key.Length > prefix.Length && key[prefix.Length] != '/') is { } outside
            ? $"The prefix {GoText.Quote(prefix)} also matches keys outside {GoText.Quote(prefix + "/")}, such as {GoText.Quote(outside)}."
            : null;
    }
}
