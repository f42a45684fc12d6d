using System.Collections.Immutable;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Vault;
using Member = System.Collections.Generic.KeyValuePair<string, K8sConsul.Contracts.GoJson.GoJsonValue>;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>The setting <c>AuthMethod</c>: how the servers log in to Vault.</summary>
/// <param name="MountPath">Empty for the name of the type.</param>
internal sealed record VaultAuthMethod(string Type, string MountPath, ImmutableSortedDictionary<string, string> Params)
{
    /// <summary>Whether the login sends the content of a file.</summary>
    public bool SendsFiles => !Has("jwt") && !Has("role_id");

    /// <summary>Whether a parameter may hold a credential. An imported configuration can have parameters that are unknown here.</summary>
    public static bool IsSecret(string parameter) =>
        parameter is not ("role" or "token_path" or "path" or "role_id_file_path" or "secret_id_file_path");

    /// <returns>Null unless the value is an object with a type, and parameters that are strings.</returns>
    public static VaultAuthMethod? TryRead(GoJsonValue value)
    {
        VaultAuthMethod? method = new(string.Empty, string.Empty, ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));
        foreach ((string name, GoJsonValue member) in Unwrap(value).Members.Where(static member => !member.Value.IsNull))
        {
            GoJsonValue given = Unwrap(member);
            method = (name.Replace("_", string.Empty, StringComparison.Ordinal).ToLowerInvariant(), given.Kind) switch
            {
                ("type", GoJsonKind.String) => method with { Type = given.Text },
                ("mountpath", GoJsonKind.String) => method with { MountPath = given.Text },
                ("params", GoJsonKind.Object) when given.Members.All(static one => one.Value.Kind == GoJsonKind.String) => method with
                {
                    Params = method.Params.SetItems(given.Members.Select(static one => KeyValuePair.Create(one.Key, one.Value.Text))),
                },
                _ => null,
            };
            if (method is null)
            {
                return null;
            }
        }

        return method.Type.Length > 0 ? method : null;
    }

    public bool Equals(VaultAuthMethod? other) =>
        other is not null && (Type, MountPath) == (other.Type, other.MountPath) && Params.SequenceEqual(other.Params);

    public override int GetHashCode() => HashCode.Combine(Type, MountPath);

    /// <summary>Omits the parameters, which must not appear in a log line.</summary>
    public override string ToString() => Type;

    /// <param name="replace">Gives the value to write for a parameter's name and value.</param>
    public GoJsonValue ToJson(Func<string, string, string> replace)
    {
        List<Member> parameters = [.. Params.Select(pair => new Member(pair.Key, GoJsonValue.Of(replace(pair.Key, pair.Value))))];
        List<Member> members =
            [new("MountPath", GoJsonValue.Of(MountPath)), new("Params", GoJsonValue.Of(parameters)), new("Type", GoJsonValue.Of(Type))];
        return GoJsonValue.Of(members);
    }

    public string? FindError()
    {
        string[] known = Type switch
        {
            "kubernetes" => ["role", "token_path", "jwt"],
            "jwt" => ["role", "path", "jwt"],
            "approle" => ["role_id_file_path", "secret_id_file_path", "role_id", "secret_id"],
            _ => [],
        };
        if (known.Length == 0)
        {
            return $"the auth method {GoText.Quote(Type)} is not supported; use kubernetes, jwt or approle";
        }

        if (Params.Keys.FirstOrDefault(name => !known.Contains(name, StringComparer.Ordinal)) is { } unknown)
        {
            return $"the auth method {Type} has no parameter {GoText.Quote(unknown)}";
        }

        return Type switch
        {
            "kubernetes" or "jwt" when !Has("role") => $"the auth method {Type} needs the parameter role",
            "kubernetes" when Has("token_path") && Has("jwt") => "the auth method kubernetes takes either token_path or jwt",
            "jwt" when Has("path") == Has("jwt") => "the auth method jwt needs either path or jwt",
            "approle" when Has("role_id") == Has("role_id_file_path") =>
                "the auth method approle needs either role_id_file_path or role_id",
            "approle" when Has(Has("role_id") ? "secret_id_file_path" : "secret_id") =>
                "the auth method approle takes its two IDs either both from files, or both as values",
            _ => null,
        };
    }

    public VaultCredentials ToCredentials()
    {
        string mount = MountPath.Length > 0 ? MountPath : Type;
        return Type switch
        {
            "approle" when Has("role_id") => VaultCredentials.AppRole(mount, Get("role_id"), Get("secret_id")),
            "approle" => VaultCredentials.AppRoleFiles(mount, Get("role_id_file_path"), Get("secret_id_file_path")),
            _ when Has("jwt") => VaultCredentials.Jwt(mount, Get("role"), Get("jwt")),
            "jwt" => VaultCredentials.JwtFile(mount, Get("role"), Get("path")),
            _ when Has("token_path") => VaultCredentials.JwtFile(mount, Get("role"), Get("token_path")),
            _ => VaultCredentials.JwtFile(mount, Get("role"), VaultCredentials.ServiceAccountTokenFile),
        };
    }

    /// <summary>Consul stores a block of HCL as a list with one object.</summary>
    private static GoJsonValue Unwrap(GoJsonValue value) => value.Items is [{ Kind: GoJsonKind.Object } only] ? only : value;

    private bool Has(string parameter) => Get(parameter).Length > 0;

    private string Get(string parameter) => Params.GetValueOrDefault(parameter, string.Empty);
}
