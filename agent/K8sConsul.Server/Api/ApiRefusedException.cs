using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;

namespace K8sConsul.Api;

/// <summary>
/// Refuses a request with a status and a text that clients know. Decoders and validators throw it from any depth, and the dispatcher turns
/// it into a response.
/// </summary>
public sealed class ApiRefusedException(int status, string text, bool withReadMeta = false) : UserErrorException(text)
{
    public int Status { get; } = status;

    /// <summary>Whether the read had already begun. The response then carries the headers of a read, with placeholder values.</summary>
    public bool WithReadMeta { get; } = withReadMeta;

    /// <summary>What callers decide on. <see cref="RefusalTexts"/> must derive the same code from the status and the text.</summary>
    public RefusalCode Code { get; init; }

    public static ApiRefusedException BadRequest(string text) => new(400, text);

    public static ApiRefusedException Failed(string text, RefusalCode code = RefusalCode.None) => new(500, text) { Code = code };

    /// <summary>400: the request's body cannot be decoded.</summary>
    /// <param name="hint">Appended to the decoder's text.</param>
    public static ApiRefusedException DecodeFailed(GoJsonException error, string hint = "") =>
        new(400, $"Request decode failed: {error.Message}{hint}")
        {
            Code = error.UnknownField is null ? RefusalCode.None : RefusalCode.UnknownField,
        };

    /// <summary>Passes on the error that another agent has sent.</summary>
    public static ApiRefusedException From(ApiResponse response) =>
        new(response.Status, Encoding.UTF8.GetString(response.Body.Span)) { Code = response.Code };

    public ApiResponse ToResponse() => ApiResponse.Refusal(Status, Message, Code);
}
