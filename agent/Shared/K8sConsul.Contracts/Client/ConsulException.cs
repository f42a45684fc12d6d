namespace K8sConsul.Contracts.Client;

/// <summary>A request got no answer, or one that its kind of request does not know.</summary>
/// <remarks>The message is Go's client's, for scripts match on it: <c>Unexpected response code: 500 (…)</c>, <c>Get "http://…": dial tcp …</c>.</remarks>
public sealed class ConsulException : Exception
{
    public ConsulException(string message)
        : base(message)
    {
    }

    public ConsulException(string message, Exception inner)
        : base(message, inner)
    {
    }

    private ConsulException(string message, int statusCode, string body)
        : base(message)
    {
        StatusCode = statusCode;
        Body = body;
    }

    /// <summary>Zero when there was no answer at all.</summary>
    public int StatusCode { get; }

    public string Body { get; } = string.Empty;

    /// <summary>The message, with the body also where Go's client leaves it out, as it does for key/value reads.</summary>
    public string MessageWithBody => Body.Length > 0 ? Describe(StatusCode, Body) : Message;

    /// <summary>Why the agent refused the request. Decide on this, not on the text.</summary>
    public RefusalCode Code => RefusalTexts.CodeOf(StatusCode, Body);

    internal static ConsulException UnexpectedCode(int statusCode, string body)
    {
        return new ConsulException(Describe(statusCode, body), statusCode, body);
    }

    /// <summary>Key/value reads leave the body out.</summary>
    internal static ConsulException UnexpectedBareCode(int statusCode, string body)
    {
        return new ConsulException($"Unexpected response code: {statusCode}", statusCode, body);
    }

    /// <summary>For the status 404 on a route that never responds with it.</summary>
    internal static ConsulException UnknownRoute(string feature, string release)
    {
        string message = $"the agent or a server does not support {feature}. Upgrade them to K8sConsul {release} or later";
        return new ConsulException(message, 404, string.Empty);
    }

    private static string Describe(int statusCode, string body) => $"Unexpected response code: {statusCode} ({body})";
}
