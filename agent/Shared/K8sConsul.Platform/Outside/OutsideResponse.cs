namespace K8sConsul.Outside;

/// <summary>A response of an outside service, with its whole body.</summary>
public sealed class OutsideResponse(int statusCode, byte[] body)
{
    public int StatusCode => statusCode;

    public bool IsSuccess => statusCode is >= 200 and < 300;

    public ReadOnlyMemory<byte> Body => body;

    /// <summary>The <c>Content-Type</c> without its parameters, in the server's spelling. Empty if there is none.</summary>
    public string MediaType { get; init; } = string.Empty;

    /// <summary>The pause that the server asks for. Null if it names none.</summary>
    public TimeSpan? RetryAfter { get; init; }
}
