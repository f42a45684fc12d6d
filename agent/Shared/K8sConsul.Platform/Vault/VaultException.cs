namespace K8sConsul.Vault;

/// <summary>Vault refused a request or did not respond, or a setting or file is unusable. The message is safe to log.</summary>
public sealed class VaultException(string message, int statusCode = 0) : Exception(message)
{
    /// <summary>The status of Vault's response, or 0 if there was none. A sealed Vault responds with 503.</summary>
    public int StatusCode => statusCode;

    /// <summary>The token is invalid, or its policies do not allow the request.</summary>
    public bool IsForbidden => statusCode == 403;
}
