using System.Runtime.CompilerServices;

namespace K8sConsul.Extensions.Agent;

internal static class KeyNames
{
    /// <summary>Refuses names that an HTTP server would redirect to another key.</summary>
    /// <exception cref="ArgumentException">The name has an empty, <c>.</c> or <c>..</c> segment. A final slash is allowed.</exception>
    public static void Check(string key, [CallerArgumentExpression(nameof(key))] string? parameter = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(key, parameter);
        if (!IsAddressable(key))
        {
            throw new ArgumentException($"The key \"{key}\" begins with a slash, or has an empty or relative segment.", parameter);
        }
    }

    /// <summary>Whether the name can be the path of a URL. A transaction can also store keys with other names.</summary>
    public static bool IsAddressable(string key)
    {
        string[] segments = (key.EndsWith('/') ? key[..^1] : key).Split('/');
        return !Array.Exists(segments, static segment => segment is "" or "." or "..");
    }
}
