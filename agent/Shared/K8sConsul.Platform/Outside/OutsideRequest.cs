namespace K8sConsul.Outside;

/// <summary>One request to an outside service.</summary>
public sealed class OutsideRequest(HttpMethod method, Uri url)
{
    public HttpMethod Method => method;

    /// <summary>Sent as it is. <see cref="OutsideUrl.Join"/> builds a clean one from an address and a path.</summary>
    public Uri Url => url;

    /// <summary>Empty for no such header.</summary>
    public string Accept { get; init; } = "application/json";

    /// <summary>Such as <c>Authorization</c>. A header with an empty value is not sent.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    public OutsideBody? Body { get; init; }

    /// <summary>Whether it does no harm if the server runs the request twice. By default, that holds only for GET.</summary>
    public bool IsRepeatable { get; init; } = method == HttpMethod.Get;

    /// <summary>
    /// Set for a server that may be a standby of Vault. The request then follows one 307 with all its credentials, and no other
    /// redirect. The function returns why the target is not allowed, or null if it is.
    /// </summary>
    public Func<Uri, string?>? CheckActiveServer { get; init; }

    /// <summary>Every header and body counts as a secret, so that no caller can forget to mark one.</summary>
    internal bool HasSecrets => Body is not null || Headers.Any(static header => header.Value.Length > 0);
}
