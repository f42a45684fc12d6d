using System.Net;
using System.Text;

namespace K8sConsul.Outside;

/// <summary>The body of a request, which can be sent more than once.</summary>
public sealed class OutsideBody
{
    private OutsideBody(string contentType, string text)
    {
        ContentType = contentType;
        Bytes = Encoding.UTF8.GetBytes(text);
    }

    internal string ContentType { get; }

    internal ReadOnlyMemory<byte> Bytes { get; }

    public static OutsideBody Json(string json) => new("application/json; charset=utf-8", json);

    public static OutsideBody Form(IEnumerable<KeyValuePair<string, string>> fields) => new(
        "application/x-www-form-urlencoded",
        string.Join('&', fields.Select(static field => $"{WebUtility.UrlEncode(field.Key)}={WebUtility.UrlEncode(field.Value)}")));
}
