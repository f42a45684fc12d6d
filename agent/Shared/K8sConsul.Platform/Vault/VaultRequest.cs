using System.Text.Json.Nodes;

namespace K8sConsul.Vault;

/// <summary>One request to Vault.</summary>
/// <param name="path">The path below <c>/v1/</c>, not percent-encoded.</param>
public sealed class VaultRequest(HttpMethod method, string path)
{
    public HttpMethod Method => method;

    public string Path => path;

    /// <summary>Percent-encoded and without the question mark, such as <c>version=2</c>.</summary>
    public string Query { get; init; } = string.Empty;

    public JsonObject? Body { get; init; }

    /// <summary>Replaces <see cref="VaultOptions.Namespace"/> unless it is empty.</summary>
    public string Namespace { get; init; } = string.Empty;

    /// <summary>Whether the request is sent again after a server's error. By default, only reads are.</summary>
    public bool IsRepeatable { get; init; } = method == HttpMethod.Get;

    /// <summary>The secrets in the body of a login. Vault quotes them in some errors, from which they must be removed.</summary>
    internal IReadOnlyList<string> Credentials { get; init; } = [];
}
