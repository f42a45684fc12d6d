namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>Finds the <c>..</c> segments that normalization leaves in a path, but that some backends resolve.</summary>
/// <remarks>
/// A server that decodes the path first reads <c>/public/..%2Fadmin</c> as <c>/admin</c>, and so does a servlet container with
/// <c>/public/..;/admin</c>. Both would reach what no rule exposes. Other escaped slashes and parameters are harmless, and pass.
/// </remarks>
internal static class HiddenSegments
{
    /// <param name="path">Normalized, so that its dots are not escaped.</param>
    public static bool HasParent(ReadOnlySpan<char> path) => path.Contains("..", StringComparison.Ordinal)
        && Uri.UnescapeDataString(path).Split('/', '\\').Any(static segment => segment is ['.', '.'] or ['.', '.', ';', ..]);
}
