using K8sConsul.Hcl;

namespace K8sConsul.Agent.Configuration;

/// <summary>An entry of <c>retry_join</c> that names who knows the addresses: <c>provider=k8s label_selector="app=consul"</c>.</summary>
/// <remarks>The grammar and the texts of errors are go-discover's.</remarks>
internal static class ProviderArguments
{
    public static bool AreIn(string entry) => entry.Contains("provider=", StringComparison.Ordinal);

    /// <returns>Null where the entry is well formed, or else what is wrong with it.</returns>
    public static string? Parse(string entry, out Dictionary<string, string> arguments)
    {
        arguments = new Dictionary<string, string>(StringComparer.Ordinal);
        ReadOnlySpan<char> rest = entry.AsSpan().Trim();
        while (rest.Length > 0)
        {
            int end = rest.IndexOfAny('=', ' ');
            string key = (end < 0 ? rest : rest[..end]).ToString();
            if (end < 0 || rest[end] != '=')
            {
                return $"{key}: missing '='";
            }

            rest = rest[(end + 1)..];
            if (TakeValue(ref rest, out string value) is { } mistake)
            {
                return $"{key}: {mistake}";
            }

            if (!arguments.TryAdd(key, value))
            {
                return $"{key}: duplicate key";
            }

            rest = rest.TrimStart();
        }

        return null;
    }

    private static string? TakeValue(ref ReadOnlySpan<char> rest, out string value)
    {
        value = string.Empty;
        if (rest is ['"', ..])
        {
            int end = 1;
            while (end < rest.Length && rest[end] != '"')
            {
                end += rest[end] == '\\' ? 2 : 1;
            }

            if (end >= rest.Length)
            {
                return "unbalanced quotes";
            }

            string quoted = rest[..(end + 1)].ToString();
            rest = rest[(end + 1)..];
            return HclLiteral.TryUnquote(quoted, interpolation: false, out value) ? null : "invalid syntax";
        }

        int space = rest.IndexOf(' ');
        value = (space < 0 ? rest : rest[..space]).ToString();
        rest = rest[value.Length..];
        return value.Length == 0 ? "missing value"
            : value.Contains('=', StringComparison.Ordinal) ? "a value with '=' needs quotes"
            : null;
    }
}
