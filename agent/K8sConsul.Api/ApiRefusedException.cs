namespace K8sConsul.Api;

/// <summary>
/// Refuses a request with a status and a text that clients know. Decoders and validators throw it from any depth, and the dispatcher turns
/// it into a response.
/// </summary>
public sealed class ApiRefusedException(int status, string text, bool withReadMeta = false) : Exception(text)
{
    public int Status { get; } = status;

    /// <summary>Whether the read had already begun. The response then carries the headers of a read, with placeholder values.</summary>
    public bool WithReadMeta { get; } = withReadMeta;

    public static ApiRefusedException BadRequest(string text) => new(400, text);

    public static ApiRefusedException Failed(string text) => new(500, text);
}
