using System.Text;
using System.Text.Json;

namespace K8sConsul.Vault;

/// <summary>A response of Vault. Members that it lacks are empty, zero or <see cref="JsonValueKind.Undefined"/>.</summary>
public sealed class VaultResponse
{
    private readonly ReadOnlyMemory<byte> _body;

    internal VaultResponse(int statusCode, ReadOnlyMemory<byte> body)
    {
        StatusCode = statusCode;
        _body = body;
        Json = Parse(body);
    }

    public int StatusCode { get; }

    /// <summary>The whole body, for the few paths that respond with PEM.</summary>
    public string Text => Encoding.UTF8.GetString(_body.Span);

    /// <summary>The whole body. <see cref="VaultJson"/> reads its members.</summary>
    public JsonElement Json { get; }

    public JsonElement Data => Json.Member("data");

    public JsonElement Auth => Json.Member("auth");

    public string LeaseId => Json.Text("lease_id");

    public TimeSpan LeaseDuration => Json.Seconds("lease_duration");

    public bool IsRenewable => Json.Flag("renewable");

    public IReadOnlyList<string> Warnings => Json.Texts("warnings");

    private static JsonElement Parse(ReadOnlyMemory<byte> body)
    {
        if (!body.Span.TrimStart(" \t\r\n"u8).StartsWith("{"u8))
        {
            return default;
        }

        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            // The parser's message quotes the body, which may be a secret.
            throw new VaultException("Vault's response is not valid JSON");
        }
    }
}
