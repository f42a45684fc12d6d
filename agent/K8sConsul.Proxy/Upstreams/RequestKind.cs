using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>A hash that is equal for requests which probably take a similar time, and tells a long poll from other requests.</summary>
internal readonly record struct RequestKind(int Hash)
{
    /// <summary>For a TCP connection, and for a request that no application has seen. What it asks for plays no part.</summary>
    public static RequestKind Any => default;

    /// <summary>
    /// From the method, the path and the names of the parameters. A segment with a digit is taken for an ID, and left out.
    /// </summary>
    public static RequestKind Of(MessageHead request)
    {
        var view = new RequestView(request);
        var hash = new HashCode();
        hash.Add(request.Method, StringComparer.Ordinal);
        foreach (Range range in view.Path.Split('/'))
        {
            ReadOnlySpan<char> segment = view.Path[range];
            hash.Add(segment.ContainsAnyInRange('0', '9') ? 0 : string.GetHashCode(segment, StringComparison.Ordinal));
        }

        foreach (Range range in view.Query.Split('&'))
        {
            ReadOnlySpan<char> parameter = view.Query[range];
            ReadOnlySpan<char> name = parameter.IndexOf('=') is >= 0 and int sign ? parameter[..sign] : parameter;
            hash.Add(string.GetHashCode(name, StringComparison.Ordinal));
        }

        return new RequestKind(hash.ToHashCode());
    }
}
