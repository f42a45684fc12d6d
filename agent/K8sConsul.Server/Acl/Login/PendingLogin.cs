using System.Buffers.Text;
using System.Security.Cryptography;

namespace K8sConsul.Server.Acl.Login;

/// <summary>An OIDC login between its start and the provider's callback.</summary>
internal sealed class PendingLogin
{
    /// <summary>Identifies the login. It travels through the browser, so it is not enough to complete one.</summary>
    public string State { get; } = RandomText();

    /// <summary>Binds the ID token to this login.</summary>
    public string Nonce { get; } = RandomText();

    /// <summary>Binds the authorization code to this login (PKCE, RFC 7636). Only its hash travels through the browser.</summary>
    public string CodeVerifier { get; } = RandomText();

    /// <summary>The <c>ModifyIndex</c> of the auth method. A code must not go to a provider other than the one that issued it.</summary>
    public required ulong MethodIndex { get; init; }

    public required string MethodName { get; init; }

    public required string RedirectUri { get; init; }

    /// <summary>A secret of the caller who started the login, who must repeat it; empty for none.</summary>
    public string ClientNonce { get; init; } = string.Empty;

    /// <summary>The description of the future token.</summary>
    public string Description { get; init; } = string.Empty;

    private static string RandomText() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));
}
