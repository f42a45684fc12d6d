using System.Text;

namespace K8sConsul.Agent.Tests.Requests;

/// <param name="Target">The path and the query, percent-encoded.</param>
/// <param name="Token">Null for the management token.</param>
internal sealed record GeneratedRequest(string Method, string Target, byte[] Body, string? Token = null)
{
    public override string ToString() => $"{Method} {Reply.Shorten(Target)} {Reply.Shorten(Encoding.UTF8.GetString(Body))}";
}

internal sealed record Reply(int Status, string Text)
{
    private const int QuotedLengthMax = 300;

    /// <summary>A conditional write that loses gets status 200 and <c>false</c>.</summary>
    public bool IsAccepted => Status == 200 && Text.Trim() != "false";

    public static string Shorten(string text) =>
        text.Length <= QuotedLengthMax ? text : $"{text[..QuotedLengthMax]}... ({text.Length} characters)";

    public override string ToString() => $"{Status} {Shorten(Text)}";
}

/// <summary>
/// Converts between a request and a <see cref="JsonTree"/> with the members <c>argument</c>, <c>query</c> and <c>body</c>, so that all
/// parts of a request are varied in the same way.
/// </summary>
internal static class RequestTemplate
{
    public static Dictionary<string, object> Parse(string target, string body)
    {
        string[] parts = target.Split('?');
        Dictionary<string, object> query = parts.Skip(1)
            .SelectMany(parameters => parameters.Split('&'))
            .Select(parameter => parameter.Split('='))
            .ToDictionary(pair => pair[0], object (pair) => pair.ElementAtOrDefault(1) ?? string.Empty);
        return new() { ["argument"] = parts[0], ["query"] = query, ["body"] = JsonTree.IsJson(body) ? JsonTree.Parse(body) : body };
    }

    public static GeneratedRequest ToRequest(string method, string routePath, object tree)
    {
        string path = routePath + Escape(JsonTree.Child(tree, "argument")).Replace("%2F", "/", StringComparison.Ordinal);
        var query = (Dictionary<string, object>)JsonTree.Child(tree, "query")!;
        string parameters = string.Join('&', query.Select(parameter => $"{parameter.Key}={Escape(parameter.Value)}"));
        object? body = JsonTree.Child(tree, "body");
        return new GeneratedRequest(
            method, query.Count == 0 ? path : $"{path}?{parameters}", body as byte[] ?? Encoding.UTF8.GetBytes(JsonTree.TextOf(body)));
    }

    private static string Escape(object? value) => Uri.EscapeDataString(JsonTree.TextOf(value));
}
