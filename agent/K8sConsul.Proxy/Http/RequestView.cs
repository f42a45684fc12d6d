using System.Text;
using K8sConsul.Mesh;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Http;

/// <summary>A request as intentions and routes see it.</summary>
internal readonly struct RequestView(string method, string target, IHeaderDictionary headers) : IHttpRequestView
{
    private readonly int _queryAt = target.IndexOf('?', StringComparison.Ordinal);

    public ReadOnlySpan<char> Method => method;

    public ReadOnlySpan<char> Path => _queryAt < 0 ? target : target.AsSpan(0, _queryAt);

    public ReadOnlySpan<char> Query => _queryAt < 0 ? [] : target.AsSpan(_queryAt + 1);

    public string? Header(string name)
    {
        string? value = (name.StartsWith(':') ? name.ToLowerInvariant() : name) switch
        {
            ":method" => method,
            ":path" => target,
            ":scheme" => "http",
            ":authority" => (string?)headers.Host,
            _ => (string?)headers[name],
        };

        // Values are held as bytes, and rules are written as text.
        return value is null || Ascii.IsValid(value) ? value : Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(value));
    }
}
