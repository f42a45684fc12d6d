using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Tokens;
using K8sConsul.Go;
using K8sConsul.Server.Acl.Login;
using K8sConsul.Server.Reading;
using K8sConsul.State.Acl;
using K8sConsul.State.Radix;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>
/// <c>/v1/acl/oidc/auth-url</c> starts a login, and <c>callback</c> completes it. Both run at the leader, because a load balancer may send
/// them to different servers. Neither needs a token, so the first writes nothing to the log.
/// </summary>
internal sealed partial class OidcEndpoints(
    StateReader reader, LoginEndpoints logins, AuthMethodCache methods, TimeProvider time, ILogger<OidcEndpoints> logger)
{
    /// <summary>Some providers issue codes of a few kilobytes. A request of this size waits outside the memory budget.</summary>
    public const long BodyBytesMax = 16 * 1024;

    private const int ClientNonceMax = 256;
    private const int DescriptionMax = 1024;

    private readonly PendingLogins _pending = new(time);

    /// <summary>The methods that the web UI offers to anonymous callers, who see only their names.</summary>
    public ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        static (state, watches) => state.Whole.AclAuthMethods(watches),
        (RadixRange<AuthMethodRecord> methods) => ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            foreach (AuthMethodRecord method in methods.Where(static method => method.Type == "oidc"))
            {
                json.BeginObject();
                json.Name("Name"u8);
                json.String(method.Name);
                json.Name("DisplayName"u8);
                json.String(method.DisplayName);
                json.EndObject();
            }

            json.EndArray();
        }),
        tellConsistency: false,
        cancellationToken);

    public async ValueTask<ApiResponse> AuthUrlAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var body = OidcRequest.OfAuthUrl(request);
        (AuthMethodRecord record, OidcMethod method) = FindMethod(body.AuthMethod);
        if (!method.Settings.RedirectUris.Contains(body.RedirectUri, StringComparer.Ordinal))
        {
            throw ApiRefusedException.BadRequest(
                $"Bad request: {GoText.Quote(body.RedirectUri)} is not in the method's AllowedRedirectURIs");
        }

        string description = LoginEndpoints.Describe("token created via OIDC login", body.Meta);
        if (body.ClientNonce.Length > ClientNonceMax || description.Length > DescriptionMax)
        {
            throw ApiRefusedException.BadRequest(
                $"Bad request: ClientNonce may have {ClientNonceMax} characters, and the description with Meta {DescriptionMax}");
        }

        OidcDiscovery provider = await method.DiscoverAsync(cancellationToken).ConfigureAwait(false);
        var login = new PendingLogin
        {
            MethodName = record.Name,
            MethodIndex = record.ModifyIndex,
            RedirectUri = body.RedirectUri,
            ClientNonce = body.ClientNonce,
            Description = description,
        };
        string url = method.AuthUrl(provider, login);
        _pending.Add(login, request.Source.ClientAddress);
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("AuthURL"u8);
            json.String(url);
            json.EndObject();
        });
    }

    public async ValueTask<ApiResponse> CallbackAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var body = OidcRequest.OfCallback(request);
        (AuthMethodRecord record, OidcMethod method) = FindMethod(body.AuthMethod);
        if (body.Code.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Bad request: Missing Code");
        }

        PendingLogin login = _pending.Take(body.State) ?? throw StartAgain("it is unknown, has expired, or the leader has changed");
        if (login.MethodName != record.Name || login.MethodIndex != record.ModifyIndex)
        {
            throw StartAgain("it began with another auth method, or the method has changed");
        }

        if (login.ClientNonce.Length + body.ClientNonce.Length > 0 && !Secrets.Match(body.ClientNonce, login.ClientNonce))
        {
            throw StartAgain("it began with another ClientNonce");
        }

        VerifiedClaims claims = await method.RedeemAsync(login, body.Code, cancellationToken).ConfigureAwait(false);
        if (claims.UserInfoFailure is { } failure)
        {
            LogUserInfoFailure(logger, record.Name, failure);
        }

        if (method.Settings.LogsClaims && logger.IsEnabled(LogLevel.Debug))
        {
            string token = ServiceBody.Compact(claims.Token);
            string userInfo = ServiceBody.Compact(claims.UserInfo);
            LogClaims(logger, record.Name, token, userInfo);
        }

        VerifiedIdentity identity = claims.Identify(method.Settings.IdToken);
        return await logins.IssueAsync(request, record, method, identity, login.Description).ConfigureAwait(false);
    }

    private (AuthMethodRecord Record, OidcMethod Method) FindMethod(string name)
    {
        AuthMethodRecord record = reader.Current.AclAuthMethod(name).Method ?? throw AclDenial.UnknownToken;
        return methods.Get(record) is OidcMethod method
            ? (record, method)
            : throw ApiRefusedException.BadRequest($"Bad request: the auth method {GoText.Quote(name)} is not of type \"oidc\"");
    }

    private static ApiRefusedException StartAgain(string reason) =>
        ApiRefusedException.BadRequest($"Bad request: start the login again: {reason}");

    [LoggerMessage(1244, LogLevel.Debug, "OIDC login: method={Method} claims={Claims} userinfo={UserInfo}")]
    private static partial void LogClaims(ILogger logger, string method, string claims, string userInfo);

    [LoggerMessage(1246, LogLevel.Warning, "OIDC login has only the claims of the ID token: method={Method} error={Error}")]
    private static partial void LogUserInfoFailure(ILogger logger, string method, string error);
}
