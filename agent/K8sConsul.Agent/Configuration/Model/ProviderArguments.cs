using System.Buffers;
using K8sConsul.Hcl;

namespace K8sConsul.Agent.Configuration;

/// <summary>An entry of <c>retry_join</c> that names who knows the addresses: <c>provider=k8s label_selector="app=consul"</c>.</summary>
/// <remarks>The grammar and the texts of errors are go-discover's.</remarks>
internal static class ProviderArguments
{
    private const string Blanks = " \t\r\n";
    private const int KeyLengthMax = 32;

    private static readonly SearchValues<char> _keyLetters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz_-");

    /// <returns>Null where the entry is well formed, or else what is wrong with it.</returns>
    public static string? Parse(string entry, out Dictionary<string, string> arguments)
    {
        arguments = new Dictionary<string, string>(StringComparer.Ordinal);
        ReadOnlySpan<char> rest = entry.AsSpan().Trim();
        while (rest.Length > 0)
        {
            int end = rest.IndexOfAny("=" + Blanks);
            string key = (end < 0 ? rest : rest[..end]).ToString();
            rest = rest[key.Length..].TrimStart();
            if (rest is not ['=', ..])
            {
                return $"{Shown(key)}: missing '='";
            }

            rest = rest[1..].TrimStart();
            if (TakeValue(ref rest, out string value) is { } mistake)
            {
                return $"{Shown(key)}: {mistake}";
            }

            if (!arguments.TryAdd(key, value))
            {
                return $"{Shown(key)}: duplicate key";
            }

            rest = rest.TrimStart();
        }

        return null;
    }

    /// <returns>Null, or a message that names the first key that the provider does not have.</returns>
    public static string? FindUnknownKey(Dictionary<string, string> arguments, string provider, IReadOnlyList<string> keys)
    {
        string? unknown = arguments.Keys.FirstOrDefault(key => !keys.Contains(key, StringComparer.Ordinal));
        return unknown is null ? null : $"{Shown(unknown)}: unknown key; those of {provider} are {string.Join(", ", keys)}";
    }

    /// <summary>A secret that has lost its key stands where a key is expected, so only a word with the form of a key is shown.</summary>
    public static string Shown(string key) =>
        key.Length <= KeyLengthMax && !key.AsSpan().ContainsAnyExcept(_keyLetters) ? key : JoinEntry.Hidden;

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

        int blank = rest.IndexOfAny(Blanks);
        value = (blank < 0 ? rest : rest[..blank]).ToString();
        rest = rest[value.Length..];
        return value.Length == 0 ? "missing value"
            : value.Contains('=', StringComparison.Ordinal) ? "a value with '=' needs quotes"
            : null;
    }
}
