using System.Net;

namespace K8sConsul.Go;

/// <summary>Hosts that need no quotes in a shell, in YAML or in HCL. The operator and the agent must agree on them.</summary>
public static class HostText
{
    private const int NameLengthMax = 253;

    /// <summary>Whether it is a DNS name or an IP address, without a port, brackets or a zone.</summary>
    public static bool IsValid(string text) => (IsName(text) || IsAddress(text)) && Uri.CheckHostName(text) != UriHostNameType.Unknown;

    /// <summary>Checks only the length and the characters.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= NameLengthMax
        && text.All(static character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.');

    public static bool IsAddress(string text) =>
        text.All(static character => char.IsAsciiHexDigit(character) || character is ':' or '.') && IPAddress.TryParse(text, out _);
}
