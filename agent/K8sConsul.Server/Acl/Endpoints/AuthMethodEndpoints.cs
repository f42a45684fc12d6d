using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Acl.Login;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/auth-method…</c></summary>
public sealed class AuthMethodEndpoints(StateReader reader, ICommandLog log, AclOptions acl, TimeProvider time)
{
    private const int NameMax = 128;

    private static readonly TimeSpan TtlMin = TimeSpan.FromMinutes(1);

    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        static (state, watches) => state.Whole.AclAuthMethods(watches),
        (RadixRange<AuthMethodRecord> methods) => ApiResponse.Json(
            request, json => RecordJson.WriteList(json, methods, static (json, method) => Write(json, method, config: null))),
        tellConsistency: false,
        cancellationToken);

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = RequireName(request);
        return reader.ReadAsync(
            request,
            (state, watches) => state.Whole.AclAuthMethod(name, watches),
            static method => method is null,
            method => method is null ? ApiResponse.EmptyWithStatus(404).WithoutMeta() : Respond(request, method),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken) => StoreAsync(request, Decode(request));

    internal ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string name = RequireName(request);
        AuthMethodRecord method = Decode(request);
        return method.Name.Length > 0 && !string.Equals(method.Name, name, StringComparison.Ordinal)
            ? throw ApiRefusedException.BadRequest("Bad request: AuthMethod Name in URL and payload do not match")
            : StoreAsync(request, method with { Name = name });
    }

    internal ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken) =>
        AclRequests.DeleteAsync(log, request, CommandType.AclAuthMethodDelete, RequireName(request), reader.Current);

    private async ValueTask<ApiResponse> StoreAsync(ApiRequest request, AuthMethodRecord method)
    {
        AclNames.Require("Auth Method", method.Name, NameMax);
        if (method.MaxTokenTtl != TimeSpan.Zero && method.MaxTokenTtl < TtlMin)
        {
            throw ApiRefusedException.Failed(
                $"MaxTokenTTL {GoDuration.Format(method.MaxTokenTtl)} cannot be less than {GoDuration.Format(TtlMin)}");
        }

        if (method.TokenLocality.Length > 0 && !TokenLocalities.All.Contains(method.TokenLocality))
        {
            throw ApiRefusedException.Failed("Invalid Auth Method: TokenLocality should be one of 'local' or 'global'");
        }

        if (acl is { HasPrimaryElsewhere: true, ReplicatesTokens: false })
        {
            throw ApiRefusedException.Failed("Token replication is required for auth methods to function");
        }

        if (acl.HasPrimaryElsewhere && method.TokenLocality == "global")
        {
            throw ApiRefusedException.Failed("Invalid Auth Method: TokenLocality 'global' can only be used in the primary datacenter");
        }

        if (AuthMethod.Of(method, time) is OidcMethod && method.MaxTokenTtl == TimeSpan.Zero)
        {
            // Otherwise a person who has lost their account at the provider would keep their access.
            throw ApiRefusedException.Failed("Invalid Auth Method: 'MaxTokenTTL' must be set for type \"oidc\"");
        }

        await AclRequests.StoreAsync(log, method).ConfigureAwait(false);
        AuthMethodRecord stored = reader.Current.AclAuthMethod(method.Name).Method ?? method;
        return Respond(request, stored);
    }

    /// <summary>As with tokens, only callers with <c>acl:write</c> see an OIDC client's credentials.</summary>
    private static ApiResponse Respond(ApiRequest request, AuthMethodRecord method)
    {
        GoJsonValue config = AuthMethod.ConfigOf(method);
        if (!request.Authorizer.May(AclAccess.Write, AclResource.Acl))
        {
            config = OidcSettings.HideCredentials(config);
        }

        return ApiResponse.Json(request, json => Write(json, method, config));
    }

    private static string RequireName(ApiRequest request) =>
        request.Argument.Length > 0 ? request.Argument : throw ApiRefusedException.BadRequest("Bad request: Missing auth method name");

    private static AuthMethodRecord Decode(ApiRequest request) => AclRequests.Decode(request, "AuthMethod decoding failed", Read);

    private static AuthMethodRecord Read(ReadOnlySpan<byte> body)
    {
        var method = new AuthMethodRecord { Name = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACLAuthMethod").Members)
        {
            method = name.ToLowerInvariant() switch
            {
                "name" => method with { Name = JsonDecode.Text(value, "ACLAuthMethod.Name") },
                "type" => method with { Type = JsonDecode.Text(value, "ACLAuthMethod.Type") },
                "displayname" => method with { DisplayName = JsonDecode.Text(value, "ACLAuthMethod.DisplayName") },
                "description" => method with { Description = JsonDecode.Text(value, "ACLAuthMethod.Description") },
                "maxtokenttl" => method with { MaxTokenTtl = JsonDecode.Duration(value, "ACLAuthMethod.MaxTokenTTL") },
                "tokenlocality" => method with { TokenLocality = JsonDecode.Text(value, "ACLAuthMethod.TokenLocality") },
                "tokennameformat" => method with { TokenNameFormat = JsonDecode.Text(value, "ACLAuthMethod.TokenNameFormat") },
                "config" => method with { ConfigJson = ServiceBody.Compact(value) },
                _ => AclBody.IgnoreOrRefuseField(method, name, value),
            };
        }

        return method;
    }

    private static void Write(GoJsonWriter json, AuthMethodRecord method, GoJsonValue? config)
    {
        json.BeginObject();
        if (method.MaxTokenTtl > TimeSpan.Zero)
        {
            json.Name("MaxTokenTTL"u8);
            json.String(GoDuration.Format(method.MaxTokenTtl));
        }

        json.Name("Name"u8);
        json.String(method.Name);
        json.Name("Type"u8);
        json.String(method.Type);
        WriteUnlessEmpty(json, "DisplayName"u8, method.DisplayName);
        WriteUnlessEmpty(json, "Description"u8, method.Description);
        WriteUnlessEmpty(json, "TokenLocality"u8, method.TokenLocality);
        WriteUnlessEmpty(json, "TokenNameFormat"u8, method.TokenNameFormat);
        if (config is not null)
        {
            json.Name("Config"u8);
            json.Value(config);
        }

        AclJson.WriteIndexes(json, method);
        json.EndObject();
    }

    private static void WriteUnlessEmpty(GoJsonWriter json, ReadOnlySpan<byte> name, string value)
    {
        if (value.Length > 0)
        {
            json.Name(name);
            json.String(value);
        }
    }
}
