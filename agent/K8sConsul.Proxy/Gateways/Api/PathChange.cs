using System.Globalization;
using System.Text;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>A compiled <see cref="GatewayPathChange"/>.</summary>
internal sealed class PathChange(GatewayPathChange change)
{
    private readonly string _value = Escape("/" + change.Value[(change.Value.StartsWith('/') ? 1 : 0)..], change.ReplacesPrefix);

    /// <summary>Changes the path of a request target, and keeps its query.</summary>
    /// <param name="matchedLength">Of a prefix that ends with a segment, so that the rest cannot form a new one such as <c>..</c>.</param>
    public string Apply(string target, int matchedLength)
    {
        int pathLength = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and int mark ? mark : target.Length;
        int replaced = change.ReplacesPrefix ? matchedLength : pathLength;
        bool isEmpty = _value.Length == 0 && replaced == pathLength;
        return string.Concat(isEmpty ? "/" : _value, target.AsSpan(replaced));
    }

    /// <summary>The value is configured as free text, but must not end the path or the request line.</summary>
    private static string Escape(string path, bool isPrefix)
    {
        var escaped = new StringBuilder();
        foreach (byte next in Encoding.UTF8.GetBytes(isPrefix ? path.TrimEnd('/') : path))
        {
            if (next is > (byte)' ' and <= (byte)'~' and not ((byte)'?' or (byte)'#'))
            {
                escaped.Append((char)next);
            }
            else
            {
                escaped.Append(CultureInfo.InvariantCulture, $"%{next:X2}");
            }
        }

        return escaped.ToString();
    }
}
