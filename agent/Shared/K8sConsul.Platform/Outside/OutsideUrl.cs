using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Outside;

/// <summary>Parses, builds and compares the URLs of outside services.</summary>
public static class OutsideUrl
{
    /// <summary>Accepts only HTTP and HTTPS, so that a request or a discovery document cannot name a socket or a file.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Uri? url) =>
        Uri.TryCreate(text, UriKind.Absolute, out url) && IsHttp(url);

    /// <summary>Appends a path without its empty segments, as Go's <c>path.Join</c> does.</summary>
    /// <param name="address">Its path is kept, and its query is not.</param>
    /// <param name="path">Not percent-encoded.</param>
    /// <param name="query">Percent-encoded and without the question mark. Empty for none.</param>
    /// <exception cref="OutsideException">The path would leave the address.</exception>
    public static Uri Join(Uri address, string path, string query = "")
    {
        string[] segments = Segments(path);
        if (segments.Any(static segment => segment is "." or ".."))
        {
            throw new OutsideException("the path must not contain . or .. as a segment");
        }

        string joined = string.Join('/', Segments(address.AbsolutePath).Concat(segments.Select(Uri.EscapeDataString)));
        return new Uri($"{Origin(address)}/{joined}{(query.Length > 0 ? "?" : string.Empty)}{query}");
    }

    /// <summary>The path without empty segments, and so without a slash at either end.</summary>
    public static string CleanPath(string path) => string.Join('/', Segments(path));

    /// <summary>The scheme, the host, and the port unless it is the default. It has no password or path, so it may be logged.</summary>
    public static string Origin(Uri url) => url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);

    public static bool HaveSameOrigin(Uri one, Uri other) =>
        (one.Scheme, one.IdnHost, one.Port) == (other.Scheme, other.IdnHost, other.Port);

    internal static bool IsHttp(Uri url) => url is { IsAbsoluteUri: true, Scheme: "http" or "https" };

    private static string[] Segments(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);
}
