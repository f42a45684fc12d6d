using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Messages;

/// <summary>A request with one of the <see cref="PathReadings"/> in place of its path, or with a <see cref="Respelling"/>.</summary>
internal readonly struct PathReadingView(RequestView request, string path, string? method = null) : IHttpRequestView
{
    public ReadOnlySpan<char> Method => method is null ? request.Method : method;

    public ReadOnlySpan<char> Path => path;

    public ReadOnlySpan<char> Query => request.Query;

    public string? Header(string name) => request.Header(name);
}
