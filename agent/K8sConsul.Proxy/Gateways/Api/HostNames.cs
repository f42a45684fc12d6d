namespace K8sConsul.Proxy.Gateways.Api;

internal static class HostNames
{
    /// <summary>The name that listeners and routes match: a <c>Host</c> without its port, and without the dot of the DNS root.</summary>
    public static ReadOnlySpan<char> Of(ReadOnlySpan<char> authority)
    {
        int end = authority is ['[', ..] ? authority.IndexOf(']') + 1 : authority.IndexOf(':');
        ReadOnlySpan<char> name = end >= 0 ? authority[..end] : authority;
        return name is [.., '.'] ? name[..^1] : name;
    }
}
