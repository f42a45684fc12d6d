using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>The body of either request of an OIDC login.</summary>
internal sealed record OidcRequest
{
    public string AuthMethod { get; private init; } = string.Empty;

    public string ClientNonce { get; private init; } = string.Empty;

    public string RedirectUri { get; private init; } = string.Empty;

    public StringMap? Meta { get; private init; }

    public string State { get; private init; } = string.Empty;

    public string Code { get; private init; } = string.Empty;

    public static OidcRequest OfAuthUrl(ApiRequest request) => Decode(request, "ACLOIDCAuthURLParams", isCallback: false);

    public static OidcRequest OfCallback(ApiRequest request) => Decode(request, "ACLOIDCCallbackParams", isCallback: true);

    private static OidcRequest Decode(ApiRequest request, string type, bool isCallback) =>
        AclRequests.Decode(request, "Failed to decode request body", body =>
        {
            var read = new OidcRequest();
            foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs." + type).Members)
            {
                string field = $"{type}.{name}";
                read = name.ToLowerInvariant() switch
                {
                    "authmethod" => read with { AuthMethod = JsonDecode.Text(value, field) },
                    "clientnonce" => read with { ClientNonce = JsonDecode.Text(value, field) },
                    "redirecturi" when !isCallback => read with { RedirectUri = JsonDecode.Text(value, field) },
                    "meta" when !isCallback => read with { Meta = JsonDecode.Map(value, field) },
                    "state" when isCallback => read with { State = JsonDecode.Text(value, field) },
                    "code" when isCallback => read with { Code = JsonDecode.Text(value, field) },
                    _ => AclBody.IgnoreOrRefuseField(read, name, value),
                };
            }

            return read;
        });
}
