using System.Text;
using System.Text.Json.Nodes;

namespace K8sConsul.Vault;

/// <summary>How the client gets its token: it is given one, or it logs in. Files are read again at each use.</summary>
public sealed class VaultCredentials
{
    public const string ServiceAccountTokenFile = "/var/run/secrets/kubernetes.io/serviceaccount/token";

    private VaultCredentials()
    {
    }

    /// <summary>No token, as for a Vault Proxy that adds its own.</summary>
    public static VaultCredentials None { get; } = Token(string.Empty);

    /// <summary>Reads the given token. Null for a login.</summary>
    internal Func<IVaultFiles, string>? ReadToken { get; private init; }

    /// <summary>The given token is a response-wrapping token, which can be exchanged once for the real one.</summary>
    internal bool IsWrapped { get; private init; }

    /// <summary>Null for a given token.</summary>
    internal Func<IVaultFiles, VaultRequest>? CreateLogin { get; private init; }

    public static VaultCredentials Token(string token, bool unwrap = false) => new() { ReadToken = _ => token.Trim(), IsWrapped = unwrap };

    /// <summary>A file that another program, such as Vault Agent, keeps up to date.</summary>
    public static VaultCredentials TokenFile(string path, bool unwrap = false) =>
        new() { ReadToken = files => unwrap ? WrappingTokenIn(Read(files, path)) : Read(files, path), IsWrapped = unwrap };

    /// <summary>The auth methods <c>kubernetes</c> and <c>jwt</c>, which take the same request.</summary>
    public static VaultCredentials JwtFile(string mountPath, string role, string path) =>
        Login(mountPath, files => new JsonObject { ["role"] = role, ["jwt"] = Read(files, path) });

    /// <inheritdoc cref="JwtFile"/>
    public static VaultCredentials Jwt(string mountPath, string role, string jwt) =>
        Login(mountPath, _ => new JsonObject { ["role"] = role, ["jwt"] = jwt });

    /// <param name="secretIdFile">Empty for a role that needs no secret ID.</param>
    public static VaultCredentials AppRoleFiles(string mountPath, string roleIdFile, string secretIdFile) => Login(
        mountPath,
        files => new JsonObject
        {
            ["role_id"] = Read(files, roleIdFile),
            ["secret_id"] = secretIdFile.Length > 0 ? Read(files, secretIdFile) : string.Empty,
        });

    /// <param name="secretId">Empty for a role that needs none.</param>
    public static VaultCredentials AppRole(string mountPath, string roleId, string secretId) =>
        Login(mountPath, _ => new JsonObject { ["role_id"] = roleId, ["secret_id"] = secretId });

    private static VaultCredentials Login(string mountPath, Func<IVaultFiles, JsonObject> createBody) =>
        new() { CreateLogin = files => LoginRequest(mountPath, createBody(files)) };

    private static VaultRequest LoginRequest(string mountPath, JsonObject body) => new(HttpMethod.Post, $"auth/{mountPath.Trim('/')}/login")
    {
        Body = body,
        Credentials = [.. body.Where(static member => member.Key != "role").Select(static member => member.Value!.GetValue<string>())],
    };

    /// <summary>Vault Agent writes a wrapped token as a JSON object.</summary>
    private static string WrappingTokenIn(string content) =>
        new VaultResponse(statusCode: 0, Encoding.UTF8.GetBytes(content)).Json.Text("token") is { Length: > 0 } token ? token : content;

    private static string Read(IVaultFiles files, string path) =>
        files.ReadText(path).Trim() is { Length: > 0 } text ? text : throw new VaultException($"{path} is empty");
}
