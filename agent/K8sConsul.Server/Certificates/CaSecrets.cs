using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Certificates.Vault;
using Member = System.Collections.Generic.KeyValuePair<string, K8sConsul.Contracts.GoJson.GoJsonValue>;

namespace K8sConsul.Server.Certificates;

/// <summary>Keeps the secrets of the CA's settings out of responses, and puts them back into a request that repeats a response.</summary>
internal static class CaSecrets
{
    private const string Hidden = "hidden";

    /// <summary>Unknown settings are hidden too: those of an imported provider include its credentials.</summary>
    public static GoJsonValue Hide(string name, GoJsonValue value) => CaSettings.CanonicalName(name) switch
    {
        null => GoJsonValue.Of(Hidden),
        "Token" or "AuthMethod" when value is { IsNull: true } or { Kind: GoJsonKind.String, Text: "" } => value,
        "AuthMethod" when VaultAuthMethod.TryRead(value) is { } method =>
            method.ToJson(static (parameter, text) => VaultAuthMethod.IsSecret(parameter) ? Hidden : text),
        "Token" or "AuthMethod" => GoJsonValue.Of(Hidden),
        _ => value.Text.Contains("PRIVATE KEY", StringComparison.Ordinal) ? GoJsonValue.Of(Hidden) : value,
    };

    /// <param name="given">The settings of a request, under the API's names.</param>
    /// <exception cref="ApiRefusedException">400: a stored credential would be sent to another server.</exception>
    public static List<Member> Reveal(IReadOnlyList<Member> given, CaSettings stored)
    {
        // Otherwise operator:write could read the token, by having it sent to a server of its own.
        bool isSameServer = CaSettings.ReadStored(given).Vault.HasSameServer(stored.Vault);
        return [.. given.Select(member => new Member(member.Key, RevealValue(member.Key, member.Value)))];

        GoJsonValue RevealValue(string name, GoJsonValue value) => (name, value.Text) switch
        {
            ("PrivateKey", Hidden) when stored.PrivateKey.Length > 0 => GoJsonValue.Of(stored.PrivateKey),
            ("Token", Hidden) => GoJsonValue.Of(Credential(name, stored.Vault.Token)),
            ("AuthMethod", _) when VaultAuthMethod.TryRead(value) is { } method => method.ToJson(RevealParameter),
            _ => value,
        };

        string RevealParameter(string name, string text) => text == Hidden && VaultAuthMethod.IsSecret(name)
            ? Credential(name, stored.Vault.AuthMethod?.Params.GetValueOrDefault(name))
            : text;

        string Credential(string name, string? known) => isSameServer && known is { Length: > 0 }
            ? known
            : throw ApiRefusedException.BadRequest(
                $"Bad request: {name} must be given again: \"{Hidden}\" keeps it only for the same address and TLS settings of Vault");
    }
}
