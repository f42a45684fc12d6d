using System.Security.Cryptography;
using System.Text;
using K8sConsul.Cli.Commands.Login;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands;

internal sealed class LoginCommand : ClientCommand
{
    /// <summary>A JWT has some kilobytes.</summary>
    private const int BearerTokenBytesMax = 1024 * 1024;

    private const int NonceLength = 64;
    private const string LoginFailed = "Error logging in";

    private readonly Flag<string> _bearerTokenFile;
    private readonly ListFlag<KeyValuePair<string, string>> _meta;
    private readonly Flag<string> _method;
    private readonly Flag<string> _tokenSinkFile;
    private readonly Flag<string> _type;
    private readonly Flag<string> _listenAddress;

    public LoginCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server | ClientFlagSets.Namespace)
    {
        _bearerTokenFile = Flags.String("bearer-token-file", "A file with the credentials for the auth method, such as a JWT.");
        _meta = Flags.Pairs("meta", "Metadata for the token's description, as key=value. Repeatable.");
        _method = Flags.String("method", "The name of the auth method.");
        _tokenSinkFile = Flags.String("token-sink-file", "The file that the new token's SecretID is written to. Only its owner can read it.");
        _type = Flags.String("type", "The type of the auth method. Required only for \"oidc\", which logs in with a browser.");
        _listenAddress = Flags.String(
            "oidc-callback-listen-addr",
            "Where the OIDC provider sends the browser back to. http://ADDRESS/oidc/callback must be in the method's AllowedRedirectURIs.",
            "localhost:8550");
    }

    private bool IsOidc => _type.Value == "oidc";

    private Dictionary<string, string>? Meta => _meta.IsSet ? LastValues(_meta.Values) : null;

    protected override string UsageText => """
        Usage: consul login [options]

          Exchanges external credentials, such as a Kubernetes service account token,
          for an ACL token. Use "consul logout" when the token is no longer needed.

              $ consul login -method=my-jwt \
                             -bearer-token-file=credentials.jwt \
                             -token-sink-file=consul.token

          With an OpenID Connect provider, you log in with your browser:

              $ consul login -type=oidc -method=sso -token-sink-file=consul.token

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (Mistake(arguments) is { } mistake)
        {
            return Fail(mistake);
        }

        try
        {
            AclToken? token = IsOidc ? LogInWithBrowser() : LogInWithBearerToken();
            return token is null ? ExitCode.Failure : Save(token);
        }
        catch (CommandFailedException failure)
        {
            return Fail(failure.Message);
        }
    }

    private int Save(AclToken token)
    {
        return OwnerOnlyFile.TryReplace(_tokenSinkFile.Value, token.SecretID ?? string.Empty, out string error)
            ? ExitCode.Success
            : Fail($"Error writing token to file sink: {error}");
    }

    /// <returns>Null if the login failed, and the reason has been printed.</returns>
    private AclToken? LogInWithBearerToken()
    {
        byte[] content = GoFile.TryReadAll(_bearerTokenFile.Value, BearerTokenBytesMax, out string error)
            ?? throw new CommandFailedException(error);
        string bearerToken = Encoding.UTF8.GetString(content).Trim();
        if (bearerToken.Length == 0)
        {
            throw new CommandFailedException($"No bearer token found in {_bearerTokenFile.Value}");
        }

        using ConsulClient? client = TryConnect();
        var login = new AclLogin { AuthMethod = _method.Value, BearerToken = bearerToken, Meta = Meta };
        return client is not null && TrySend(client, AclApi.Login(login), LoginFailed, out AclToken token) ? token : null;
    }

    /// <inheritdoc cref="LogInWithBearerToken"/>
    private AclToken? LogInWithBrowser()
    {
        var browser = new BrowserLogin(Terminal, _listenAddress.Value);
        string nonce = RandomNumberGenerator.GetHexString(NonceLength);
        var login = new AclOidcAuthUrlRequest
        {
            AuthMethod = _method.Value,
            RedirectURI = browser.RedirectUri,
            ClientNonce = nonce,
            Meta = Meta,
        };
        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, AclApi.OidcAuthUrl(login), LoginFailed, out string authUrl))
        {
            return null;
        }

        (string state, string code) = browser.RunAsync(authUrl).GetAwaiter().GetResult();
        var callback = new AclOidcCallback { AuthMethod = _method.Value, State = state, Code = code, ClientNonce = nonce };
        return TrySend(client, AclApi.OidcCallback(callback), LoginFailed, out AclToken token) ? token : null;
    }

    private string? Mistake(IReadOnlyList<string> arguments)
    {
        return arguments.Count > 0 ? "Should have no non-flag arguments."
            : _method.Value.Length == 0 ? "Missing required '-method' flag"
            : _tokenSinkFile.Value.Length == 0 ? "Missing required '-token-sink-file' flag"
            : IsOidc && _bearerTokenFile.IsSet ? "'-bearer-token-file' cannot be used with '-type=oidc'"
            : !IsOidc && _listenAddress.IsSet ? "'-oidc-callback-listen-addr' needs '-type=oidc'"
            : !IsOidc && _bearerTokenFile.Value.Length == 0 ? "Missing required '-bearer-token-file' flag"
            : null;
    }

    private static Dictionary<string, string> LastValues(IEnumerable<KeyValuePair<string, string>> pairs)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach ((string key, string value) in pairs)
        {
            values[key] = value;
        }

        return values;
    }
}
