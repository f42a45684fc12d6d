using System.Net;
using System.Text;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>An element of a response of EC2 or STS. These have only elements and text, so attributes are skipped.</summary>
/// <remarks>System.Xml would be linked into every native program for this alone.</remarks>
internal sealed class AwsXml(string name)
{
    private const int DepthMax = 32;

    /// <summary>An instance has a few hundred.</summary>
    private const int ElementsMax = 200_000;

    private List<AwsXml>? _children;

    public string Name => name;

    public string Text { get; private set; } = string.Empty;

    /// <summary>Reads the response to an action, or throws its error.</summary>
    /// <param name="secrets">What the request had. An error about a signature quotes the request.</param>
    /// <returns>The root element.</returns>
    public static AwsXml OfResponse(OutsideResponse response, string action, IEnumerable<string> secrets)
    {
        AwsXml? root = Parse(Encoding.UTF8.GetString(response.Body.Span));
        if (response.IsSuccess)
        {
            return root?.Name == action + "Response" ? root : throw new DiscoveryException($"{action}: the response is not AWS's XML");
        }

        // EC2 has a list of errors, and STS has one.
        AwsXml? error = root?.All("Errors/Error").Concat(root.All("Error")).FirstOrDefault();
        string reason = error is null ? string.Empty : $": {error.TextOf("Code")}: {error.TextOf("Message")}";
        throw new DiscoveryException(ForeignText.Redacted($"{action}: status {response.StatusCode}{reason}", secrets));
    }

    /// <returns>The root element. Null if the text is malformed, incomplete or beyond the limits.</returns>
    public static AwsXml? Parse(string text)
    {
        var document = new AwsXml(string.Empty);
        var open = new Stack<AwsXml>([document]);
        ReadOnlySpan<char> rest = text;
        int elements = 0;
        while (rest.IndexOf('<') is >= 0 and var start)
        {
            int length = rest[start..].IndexOf('>');
            if (length < 0 || open.Count > DepthMax || elements > ElementsMax)
            {
                return null;
            }

            ReadOnlySpan<char> tag = rest.Slice(start + 1, length - 1);
            if (tag is ['/', .. var closed])
            {
                if (open.Count == 1 || !closed.TrimEnd().SequenceEqual(open.Peek().Name))
                {
                    return null;
                }

                open.Pop().Text = WebUtility.HtmlDecode(rest[..start].Trim().ToString());
            }
            else if (tag is not ['?', ..])
            {
                Open(tag, open);
                elements++;
            }

            rest = rest[(start + length + 1)..];
        }

        return open.Count == 1 && document._children is [var root] ? root : null;
    }

    /// <param name="path">The names of nested elements below this one, separated by slashes.</param>
    public IEnumerable<AwsXml> All(string path)
    {
        IEnumerable<AwsXml> found = [this];
        foreach (string step in path.Split('/'))
        {
            found = found.SelectMany(static parent => parent._children ?? []).Where(child => child.Name == step);
        }

        return found;
    }

    /// <returns>Empty if there is no such element.</returns>
    public string TextOf(string path) => All(path).FirstOrDefault()?.Text ?? string.Empty;

    private static void Open(ReadOnlySpan<char> tag, Stack<AwsXml> open)
    {
        int nameEnd = tag.IndexOfAny(" \t\r\n/");
        var element = new AwsXml((nameEnd < 0 ? tag : tag[..nameEnd]).ToString());
        AwsXml parent = open.Peek();
        parent._children ??= [];
        parent._children.Add(element);
        if (tag is not [.., '/'])
        {
            open.Push(element);
        }
    }
}
